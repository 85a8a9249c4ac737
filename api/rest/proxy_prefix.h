#pragma once

/// Redirects behind a reverse proxy that serves the agent below a path.

#include <string>

#include "api/http/message.h"

namespace conclave::api {

/// The path that the proxy has removed, from X-Forwarded-Prefix: "/conclave". Returns "" if there
/// is none, or if it is not a plain path, so that a redirect never leads to another host.
std::string proxy_prefix(const Request& request);

}  // namespace conclave::api
