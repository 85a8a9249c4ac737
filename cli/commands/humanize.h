#pragma once

/// Lists, sizes and times as a person says them, for commands that answer in sentences.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/duration.h"

namespace conclave::cli {

/// "a", "a and b", "a, b, c and 7 more". Control characters are shown escaped.
std::string in_words(const std::vector<std::string>& names, std::size_t shown_max = 4);
/// "512 B", "1.4 GB": powers of 1000, as disks are sold.
std::string bytes_in_words(double bytes);
/// "3 days", "5 hours", "12 minutes", "1 second": the largest unit that fits at least twice, or 1.
std::string time_in_words(Nanos time);

/// One word of a command that somebody copies into a shell: in single quotes unless it is plain.
std::string shell_word(std::string_view text);

}  // namespace conclave::cli
