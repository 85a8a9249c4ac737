#pragma once

/// Percent-decoding (RFC 3986, 2.1).

#include <optional>
#include <string>
#include <string_view>

namespace conclave {

/// Decodes %XX; nullopt when an escape is cut off or not hexadecimal. `plus_is_space` is for query
/// strings: in a path '+' is literal.
std::optional<std::string> percent_decode(std::string_view text, bool plus_is_space);

}  // namespace conclave
