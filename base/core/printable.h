#pragma once

/// Makes text from users safe to show in a terminal or a log.

#include <string>
#include <string_view>

namespace conclave {

/// Escapes control characters, so that text can neither control a terminal nor start a new line:
/// \n, \r, \t, \x1b, \u009b. Bidirectional control characters are escaped too, because they can
/// disguise text. Everything else is left unchanged.
std::string printable(std::string_view text);

/// The text in double quotes, escaped like Go's %q, as in Consul's error messages. Bytes that are
/// not valid UTF-8 are left unchanged.
std::string in_quotes(std::string_view text);

}  // namespace conclave
