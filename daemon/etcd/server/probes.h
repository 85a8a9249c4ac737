#pragma once

/// The plain HTTP endpoints of the etcd port: /version, /health, /livez, /readyz and /metrics.

#include <string>
#include "api/http/exchange.h"
#include "daemon/etcd/service/keyspace.h"

namespace conclave::daemon::etcd {

/// Responds with 404 to other paths. `token` counts only for /metrics.
Task<void> serve_probe(Keyspace* keyspace, api::Exchange* exchange, std::string token);

}  // namespace conclave::daemon::etcd
