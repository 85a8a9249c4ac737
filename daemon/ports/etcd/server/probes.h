#pragma once

/// The plain HTTP endpoints of the etcd port: /version, /health, /livez, /readyz and /metrics.

#include <cstdint>
#include <memory>

#include "api/http/exchange.h"
#include "daemon/ports/etcd/service/keyspace.h"

namespace conclave::daemon::etcd {

enum class MetricsAccess : std::uint8_t {
  open,
  /// /metrics needs the same permission as on the HTTP port, or a certificate that may write all
  /// keys.
  checked,
};

/// Waits for the client's turn. Responds with 404 to other paths.
Task<void> serve_probe(Keyspace* keyspace, std::shared_ptr<api::Exchange> exchange,
                       MetricsAccess access);

/// What gRPC's health service says. A server without a leader serves, because clients that check
/// the health would otherwise lose their serializable reads with the quorum.
bool is_serving(const Keyspace& keyspace);

}  // namespace conclave::daemon::etcd
