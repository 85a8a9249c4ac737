#pragma once

/// Naming rules for locks, queues and jobs, shared by the API and the CLI. Leading, trailing and
/// repeated slashes are ignored. Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace conclave::api {

enum class NameOf : std::uint8_t { lock, queue, job };

/// Removes leading, trailing and repeated slashes.
std::string clean_name(std::string_view text);

/// Like clean_name(), but fails with ErrorCode::bad_request if the name is empty, has a segment "."
/// or "..", or ends in a reserved suffix such as "/renew".
Result<std::string> parse_name(std::string_view text, NameOf kind);

}  // namespace conclave::api
