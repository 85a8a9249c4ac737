#pragma once

/// Handles unknown query parameters. Consul's routes ignore them, and programs rely on that.
/// Conclave's own routes warn about them, and reject those that look like typos.

#include <string>
#include <string_view>

#include "api/http/message.h"
#include "base/core/result.h"

namespace conclave::api {

/// True if the path belongs to an endpoint that Consul does not have.
bool is_own_route(std::string_view path);

/// Removes boolean parameters that are false, such as `shared=false`, so that handlers only test
/// for presence. ErrorCode::bad_request for a value that is neither true nor false.
Result<void> read_switches(Request& request);

/// The message for a 400 response if the parameters must be rejected; otherwise "".
std::string parameter_refusal(const Request& request);

/// The value of X-Conclave-Warning; "" = no warning.
std::string parameter_warning(const Request& request);

}  // namespace conclave::api
