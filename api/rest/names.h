#pragma once

/// The one rule for the names of locks, queues and jobs, in the API and in commands: slashes at the
/// ends and repeated ones do not count. Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace conclave::api {

enum class NameOf : std::uint8_t { lock, queue, job };

/// Without the slashes that do not count.
std::string clean_name(std::string_view text);

/// clean_name(), or ErrorCode::bad_request: it is empty, has a segment "." or "..", or ends like
/// the path of a call, such as "/renew".
Result<std::string> parse_name(std::string_view text, NameOf kind);

}  // namespace conclave::api
