#pragma once

/// Parses the contents of a JSON file.

#include <string_view>

#include "api/codec/json_value.h"
#include "base/core/result.h"

namespace conclave::api {

/// Like parse_json(), but rejects anything after the document. The caller must limit the size when
/// it reads the file.
Result<JsonValue> parse_json_file(std::string_view text);

}  // namespace conclave::api
