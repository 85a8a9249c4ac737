#pragma once

/// Query parameters that no handler reads. Consul's routes ignore them, and programs rely on that.
/// On Conclave's own routes they are named, and refused if they look like a typing error.

#include <string>
#include <string_view>

#include "api/http/message.h"
#include "base/core/result.h"

namespace conclave::api {

/// Whether the path is of an endpoint that Consul does not have.
bool is_own_route(std::string_view path);

/// Removes the switches that are off, such as `shared=false`, so that handlers only ask which are
/// there. ErrorCode::bad_request for a value that is neither true nor false.
Result<void> read_switches(Request& request);

/// Why the request must not be carried out, as the text of a 400; "" if it may.
std::string parameter_refusal(const Request& request);

/// The value of X-Conclave-Warning; "" if there is nothing to warn of.
std::string parameter_warning(const Request& request);

}  // namespace conclave::api
