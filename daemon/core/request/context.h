#pragma once

/// The protocol-independent context of a server's reads and writes. daemon/server builds one
/// per loop, and protocol handlers extend it (daemon/ports/http/context.h). The state is accessible
/// only through read.h and write.h.

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "api/admission/admission.h"
#include "api/query/options.h"
#include "base/core/duration.h"
#include "base/core/rng.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/seal.h"
#include "daemon/core/expiry/renewals.h"
#include "daemon/core/replica/replica.h"
#include "daemon/core/request/authorization/grants.h"
#include "daemon/core/request/authorization/token_cache.h"
#include "daemon/core/request/cached_read.h"
#include "daemon/core/request/guarded.h"
#include "daemon/core/request/options.h"
#include "daemon/core/request/requester.h"
#include "daemon/core/request/watch/hub.h"
#include "daemon/core/store/store.h"

namespace conclave {
class Scheduler;  ///< base/run/sharing/scheduler.h
}

namespace conclave::daemon {

class AuthServers;
class ChangeFeed;
class KeyQuotas;
class WaitQueues;
class WorkerOrder;

Scheduler& scheduler_of(Loop& loop);

/// Settings shared by all requests. A reload replaces the whole object.
struct ServerSettings : RequestOptions {
  std::string datacenter = "dc1";
  std::string node_name;  ///< The name of this server's own agent.
  std::uint64_t txn_ops_max = 128;
  Nanos coordinate_update_period{std::chrono::seconds(5)};
  bool coordinates = true;  ///< False: coordinate reads and updates are disabled.
  GrantSettings acl;        ///< Its datacenter is unset; use grant_settings().
  /// The settings that should match on all servers, by configuration key. Contains no secrets.
  std::map<std::string, std::string> shared;
  std::string data_dir;                   ///< Where an operator puts acl-bootstrap-reset.
  std::shared_ptr<KeyQuotas> key_quotas;  ///< nullptr = no quotas.
  std::function<bool(std::string_view secret)> is_recovery_token;

  GrantSettings grant_settings() const {
    GrantSettings complete = acl;
    complete.datacenter = datacenter;
    if (is_recovery_token) complete.is_recovery = &is_recovery_token;
    return complete;
  }
};

struct AccessContext {
  Loop& loop;
  Guarded<Replica> replica;
  Guarded<Reader> reader;
  Guarded<WatchHub> hub;
  const Clock& clock;
  Metrics& metrics;
  std::shared_ptr<const ServerSettings> settings;
  /// For IDs and jitter. Not cryptographically secure: never use it for secrets.
  Rng rng;
  Guarded<SessionRenewals> renewals;
  std::shared_ptr<Seal> seal = nullptr;  ///< Not null if ACLs are enabled.
  api::Admission admission = {};         ///< Shared by all ports on this loop.
  /// In a secondary datacenter, waits until the requester's token is copied from the primary.
  std::function<Task<void>(const Requester*)> await_token_copy = nullptr;
  Scheduler& scheduler = scheduler_of(loop);
  CachedReads cached_reads = {};
  TokenCache grants = {};
  Counter& reads = metrics.counter("consul.rpc.query", "Read queries started.");
  Counter& watches_begun = metrics.counter("conclave.stream.begun", "Change streams started.");
  Gauge& watches_open = metrics.gauge("conclave.stream.open", "Change streams that are open.");
  Counter& watch_gaps =
      metrics.counter("conclave.stream.gaps",
                      "Gaps in change streams: changes compacted before a watcher received them.");
  // All protocol handlers of the loop share these. Each is constructed when it is first needed.
  // They are declared last, so that they are destroyed first.
  std::shared_ptr<WorkerOrder> worker_order = nullptr;  ///< All loops of a server share one.
  std::shared_ptr<WaitQueues> wait_queues = nullptr;
  std::shared_ptr<ChangeFeed> change_feed = nullptr;
  std::shared_ptr<AuthServers> auth_servers = nullptr;
};

}  // namespace conclave::daemon
