#pragma once

/// What every handler of the servers' endpoints works with. One per loop, built by cli/run;
/// handlers hold a pointer.

#include <map>
#include <memory>
#include <string>

#include "api/model/coordinate.h"
#include "base/run/metrics.h"
#include "daemon/access/context.h"
#include "daemon/http/pick_choice.h"
#include "daemon/members/operations.h"
#include "daemon/read/known_services.h"
#include "daemon/security/keyring_operations.h"

namespace conclave::api {
class ConnectionLocks;
}

namespace conclave::daemon {

namespace etcd {
struct Keyspace;
}
class LeaderForwarder;
class SecurityOperations;
class SnapshotService;

/// Coordinates that were sent since the last command with some, by lower-case node.
struct GatheredCoordinates {
  std::map<std::string, api::NodeCoordinate> updates;
  bool is_scheduled = false;
};

struct ServerContext : AccessContext {
  ClusterOperations& cluster;
  LeaderForwarder& forwarder;
  SnapshotService* snapshots = nullptr;    ///< None in some tests, which do not ask for them.
  KeyringOperations* keyring = nullptr;    ///< None: nodes talk in the clear.
  SecurityOperations* security = nullptr;  ///< Null only in tests.
  etcd::Keyspace* keyspace = nullptr;      ///< Null only in tests.
  GatheredCoordinates coordinates = {};
  PickMemories picks = {};
  std::shared_ptr<KnownServices> known_services = std::make_shared<KnownServices>();
  /// Made when it is first needed (lock_calls.h).
  std::shared_ptr<api::ConnectionLocks> connection_locks = nullptr;
  Histogram& txn_reads = metrics.histogram("consul.txn.read", "Duration of read-only transactions");
};

}  // namespace conclave::daemon
