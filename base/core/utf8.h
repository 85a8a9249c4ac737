#pragma once

/// Validates and repairs UTF-8.

#include <cstddef>
#include <string>
#include <string_view>

namespace conclave {

/// Length of the valid UTF-8 sequence that `text` (not empty) begins with; 0 if it does not begin
/// with one (RFC 3629: no overlong forms, no surrogates, nothing above U+10FFFF).
std::size_t utf8_length(std::string_view text);

/// Each byte that is not part of valid UTF-8 becomes U+FFFD, as Go does on input.
std::string repair_utf8(std::string_view text);

}  // namespace conclave
