#pragma once

/// JSON strings as Go's encoding/json writes them.

#include <string>
#include <string_view>

namespace conclave::api {

/// Appends `text` quoted. `<`, `>` and `&` become \u003c \u003e \u0026, control
/// characters and U+2028/9 are escaped, and every byte that is not valid UTF-8 becomes
/// \ufffd.
void append_json_string(std::string& out, std::string_view text);

}  // namespace conclave::api
