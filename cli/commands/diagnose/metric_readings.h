#pragma once

/// A parsed scrape of /metrics (Prometheus text format).

#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>

namespace conclave::cli {

struct MetricReading {
  std::map<std::string, std::string, std::less<>> labels;
  double value = 0;
};

class MetricReadings {
 public:
  MetricReadings() = default;
  /// Skips lines that are not samples, and NaN values.
  explicit MetricReadings(std::string_view text);

  /// Returns all samples of a metric, one per label set.
  auto of(std::string_view name) const {
    const auto [first, last] = readings_.equal_range(name);
    return std::ranges::subrange(first, last);
  }
  /// Sums the samples of a metric; nullopt if there are none. If `label` is given, only samples
  /// where it equals `text` count.
  std::optional<double> sum(std::string_view name, std::string_view label = {},
                            std::string_view text = {}) const;

 private:
  std::multimap<std::string, MetricReading, std::less<>> readings_;
};

}  // namespace conclave::cli
