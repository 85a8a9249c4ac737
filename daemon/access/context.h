#pragma once

/// What every read and write of a server works with, whatever the protocol. One per loop, built by
/// cli/run; a protocol adds to it what is its own (daemon/http/context.h). The state itself is
/// guarded: read.h and write.h are the ways to it.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <typeindex>

#include "api/admission/admission.h"
#include "api/query/options.h"
#include "base/core/duration.h"
#include "base/core/rng.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/seal.h"
#include "daemon/access/authorization/grants.h"
#include "daemon/access/authorization/token_cache.h"
#include "daemon/access/cached_read.h"
#include "daemon/access/guarded.h"
#include "daemon/access/watch/hub.h"
#include "daemon/expiry/renewals.h"
#include "daemon/replica/replica.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

class KeyQuotas;

/// Values that hold for everybody who asks; swapped whole on reload.
struct ServerSettings {
  std::string datacenter = "dc1";
  std::string node_name;  ///< Of this server's own agent.
  std::uint64_t kv_value_bytes_max = 512 * 1024;
  std::uint64_t txn_bytes_max = 512 * 1024;
  std::uint64_t txn_ops_max = 128;
  Nanos session_ttl_min{std::chrono::seconds(10)};
  Nanos coordinate_update_period{std::chrono::seconds(5)};
  api::WaitLimits waits;
  /// Reads of catalog and health that name no mode may be so old; zero: they are the leader's.
  Nanos discovery_max_stale{};
  bool coordinates = true;  ///< False: nobody may read or update them.
  GrantSettings acl;        ///< Without its datacenter, which is that above.
  /// What servers should have alike, by keys of the configuration; without secrets.
  std::map<std::string, std::string> shared;
  std::string data_dir;                   ///< Where an operator puts acl-bootstrap-reset.
  std::shared_ptr<KeyQuotas> key_quotas;  ///< What may be below prefixes; nullptr: anything.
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
  /// Random bytes for ids and jitter, not for secrets that guard anything.
  Rng rng;
  Guarded<SessionRenewals> renewals;
  std::shared_ptr<Seal> seal = nullptr;  ///< Not null with access control.
  api::Admission admission = {};         ///< For protocols without a router: admitted.h.
  CachedReads cached_reads = {};
  TokenCache grants = {};
  Counter& reads = metrics.counter("consul.rpc.query", "Reads of the state, answered or begun");
  Counter& watches_begun =
      metrics.counter("conclave.stream.begun", "Clients who began to follow changes.");
  Counter& watch_gaps =
      metrics.counter("conclave.stream.gaps", "How often changes were lost to one of them.");
  /// See service(). Last, so that they are destroyed first.
  std::map<std::type_index, std::shared_ptr<void>> services = {};

  /// This loop's object of a class from a higher layer, shared by all protocols: the change feed,
  /// the wait queues. The first call constructs it from the arguments.
  template <class T, class... Arguments>
  std::shared_ptr<T> service(Arguments&&... arguments) {
    std::shared_ptr<void>& slot = services[typeid(T)];
    if (slot == nullptr) slot = std::make_shared<T>(std::forward<Arguments>(arguments)...);
    return std::static_pointer_cast<T>(slot);
  }
};

}  // namespace conclave::daemon
