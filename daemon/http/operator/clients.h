#pragma once

/// The handlers of /v1/operator/clients. Any server answers, also without a leader.

#include "daemon/http/handlers.h"

namespace conclave::daemon::client_routes {

Handler list, limit, lift, disconnect;

}  // namespace conclave::daemon::client_routes
