#pragma once

/// Human-readable formatting of lists, sizes and durations.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/duration.h"

namespace conclave {

/// Joins names: "a", "a and b", "a, b, c and 7 more". Escapes control characters.
std::string in_words(const std::vector<std::string>& names, std::size_t shown_max = 4);
/// Formats a count: "1 task", "3 tasks".
std::string counted(std::uint64_t count, std::string_view noun);
/// Formats a size in powers of 1000: "512 B", "1.4 GB".
std::string bytes_in_words(double bytes);
/// Formats a duration in the largest unit that fits at least twice, else in seconds: "3 days", "12
/// minutes", "1 second".
std::string time_in_words(Nanos time);

/// Quotes `text` as one shell word, unless it has no special characters.
/// Control characters are written as in $'\011', so the word is safe to print.
std::string shell_word(std::string_view text);
/// Like shell_word(), for the first argument after the flags: "-x" becomes "-- -x".
std::string shell_operand(std::string_view text);

}  // namespace conclave
