#pragma once

/// Query parameters that no handler reads. Consul's routes ignore them, and programs rely on that.
/// On Conclave's own routes they are named, and refused if they look like a typing error.

#include <string>

#include "api/http/message.h"

namespace conclave::api {

/// Why the request must not be carried out, as the text of a 400; "" if it may.
std::string parameter_refusal(const Request& request);

/// The value of X-Conclave-Warning; "" if there is nothing to warn of.
std::string parameter_warning(const Request& request);

}  // namespace conclave::api
