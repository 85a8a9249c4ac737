#pragma once

/// What every handler of the servers' endpoints works with. One per loop, built by cli/run;
/// handlers hold a pointer.

#include <map>
#include <memory>
#include <string>

#include "api/model/coordinate.h"
#include "base/run/metrics.h"
#include "base/run/seal.h"
#include "daemon/access/context.h"
#include "daemon/expiry/renewals.h"
#include "daemon/http/pick_choice.h"
#include "daemon/members/operations.h"
#include "daemon/read/known_services.h"
#include "daemon/security/keyring_operations.h"

namespace conclave::api {
class ConnectionLocks;
}

namespace conclave::daemon {

class AuthServers;
class ChangeFeed;
class LeaderForwarder;
class SecurityOperations;
class SnapshotService;
class WaitQueues;

/// Coordinates that were sent since the last command with some, by lower-case node.
struct GatheredCoordinates {
  std::map<std::string, api::NodeCoordinate> updates;
  bool is_scheduled = false;
};

struct ServerContext : AccessContext {
  SessionRenewals& renewals;
  ClusterOperations& cluster;
  LeaderForwarder& forwarder;
  SnapshotService* snapshots = nullptr;    ///< None in some tests, which do not ask for them.
  KeyringOperations* keyring = nullptr;    ///< None: nodes talk in the clear.
  SecurityOperations* security = nullptr;  ///< Null only in tests.
  GatheredCoordinates coordinates = {};
  PickMemories picks = {};
  std::shared_ptr<KnownServices> services = std::make_shared<KnownServices>();
  std::shared_ptr<Seal> seal = nullptr;  ///< Not null with access control.
  /// Made when it is first needed (lock_calls.h).
  std::shared_ptr<api::ConnectionLocks> connection_locks = nullptr;
  /// Made when somebody first follows changes (daemon/stream/feed.h).
  std::shared_ptr<ChangeFeed> change_feed = nullptr;
  std::shared_ptr<WaitQueues> wait_queues = nullptr;    ///< The same (wait_queues.h).
  std::shared_ptr<AuthServers> auth_servers = nullptr;  ///< The same (auth_servers.h).
  Counter& streams =
      metrics.counter("conclave.stream.begun", "Clients who began to follow changes.");
  Counter& stream_gaps =
      metrics.counter("conclave.stream.gaps", "How often changes were lost to one of them.");
  Histogram& txn_reads =
      metrics.histogram("consul.txn.read", "Time of transactions that only read");
};

}  // namespace conclave::daemon
