#include "base/core/humanize.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "base/core/printable.h"
#include "base/core/text.h"

namespace conclave {

std::string in_words(const std::vector<std::string>& names, std::size_t shown_max) {
  const std::size_t shown = std::min(names.size(), shown_max);
  const std::size_t hidden = names.size() - shown;
  std::string text;
  for (std::size_t n = 0; n < shown; ++n) {
    const bool is_last = n + 1 == names.size();
    if (n > 0) text += is_last ? " and " : ", ";
    text += printable(names[n]);
  }
  return hidden == 0 ? text : fmt::format("{} and {} more", text, hidden);
}

std::string counted(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string bytes_in_words(double bytes) {
  constexpr std::array units = {"B", "kB", "MB", "GB", "TB", "PB"};
  std::size_t unit = 0;
  for (; bytes >= 999.5 && unit + 1 < units.size(); ++unit) bytes /= 1000;
  const bool has_digit = unit > 0 && bytes < 9.95;
  return fmt::format("{:.{}f} {}", bytes, has_digit ? 1 : 0, units[unit]);
}

std::string time_in_words(Nanos time) {
  constexpr std::pair<Nanos, std::string_view> units[] = {
      {std::chrono::hours(24), "day"},
      {std::chrono::hours(1), "hour"},
      {std::chrono::minutes(1), "minute"},
      {std::chrono::seconds(1), "second"},
  };
  const auto fits = std::ranges::find_if(units, [&](const auto& one) {
    return time >= 2 * one.first || one.first == std::chrono::seconds(1);
  });
  const auto count = time / fits->first;
  return fmt::format("{} {}{}", count, fits->second, count == 1 ? "" : "s");
}

std::string shell_word(std::string_view text) {
  constexpr std::string_view plain_marks = "-_./:@%+=,";
  const bool is_plain = !text.empty() && std::ranges::all_of(text, [&](char c) {
    return is_letter(c) || is_digit(c) || plain_marks.contains(c);
  });
  if (is_plain) return std::string(text);
  const bool needs_escapes = printable(text) != text;
  std::string word = needs_escapes ? "$'" : "'";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (needs_escapes && (byte < ' ' || byte > '~' || c == '\'' || c == '\\')) {
      word += fmt::format("\\{:03o}", byte);
    } else {
      word += c == '\'' ? R"('\'')" : std::string(1, c);
    }
  }
  return word + "'";
}

std::string shell_operand(std::string_view text) {
  return (text.starts_with('-') ? "-- " : "") + shell_word(text);
}

}  // namespace conclave
