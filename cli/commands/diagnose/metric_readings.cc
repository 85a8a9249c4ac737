#include "cli/commands/diagnose/metric_readings.h"

#include <cmath>
#include <cstdlib>
#include <utility>

namespace conclave::cli {
namespace {

/// Consumes `text` through the first character in `ends`, and returns the part before it.
std::string_view take_until(std::string_view& text, std::string_view ends) {
  const auto end = text.find_first_of(ends);
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  return taken;
}

/// Consumes a label value and its closing quote. `text` starts after the opening quote.
std::string take_quoted(std::string_view& text) {
  std::string value;
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == '"') break;
    if (c != '\\' || text.empty()) {
      value += c;
      continue;
    }
    value += text.front() == 'n' ? '\n' : text.front();
    text.remove_prefix(1);
  }
  return value;
}

/// Parses a line such as `name{label="value",...} 1.5`.
std::optional<std::pair<std::string, MetricReading>> read_line(std::string_view line) {
  if (line.empty() || line.front() == '#') return std::nullopt;
  const bool has_labels = line.find('{') < line.find(' ');
  const std::string name(take_until(line, has_labels ? "{" : " "));
  MetricReading reading;
  while (has_labels && !line.empty() && line.front() != '}') {
    if (line.front() == ',') line.remove_prefix(1);
    const std::string label(take_until(line, "="));
    if (!line.starts_with('"')) return std::nullopt;
    line.remove_prefix(1);
    reading.labels[label] = take_quoted(line);
  }
  if (has_labels) take_until(line, " ");
  const std::string number(line);
  char* end = nullptr;
  reading.value = std::strtod(number.c_str(), &end);
  if (end == number.c_str() || std::isnan(reading.value)) return std::nullopt;
  return std::pair(name, std::move(reading));
}

}  // namespace

MetricReadings::MetricReadings(std::string_view text) {
  while (!text.empty()) {
    if (auto read = read_line(take_until(text, "\n"))) readings_.insert(std::move(*read));
  }
}

std::optional<double> MetricReadings::sum(std::string_view name, std::string_view label,
                                          std::string_view text) const {
  std::optional<double> sum;
  for (const auto& [_, reading] : of(name)) {
    const auto at = reading.labels.find(label);
    if (!label.empty() && (at == reading.labels.end() || at->second != text)) continue;
    sum = sum.value_or(0) + reading.value;
  }
  return sum;
}

}  // namespace conclave::cli
