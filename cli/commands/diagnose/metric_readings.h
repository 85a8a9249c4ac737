#pragma once

/// What /metrics says, in Prometheus' text format, at one moment.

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
  /// Skips lines that are not readings, and numbers that are not known (NaN).
  explicit MetricReadings(std::string_view text);

  /// All readings with that name, by its labels.
  auto of(std::string_view name) const {
    const auto [first, last] = readings_.equal_range(name);
    return std::ranges::subrange(first, last);
  }
  /// Their sum; nullopt if there is none. With `label`, only of those that have it with `text`.
  std::optional<double> sum(std::string_view name, std::string_view label = {},
                            std::string_view text = {}) const;

 private:
  std::multimap<std::string, MetricReading, std::less<>> readings_;
};

}  // namespace conclave::cli
