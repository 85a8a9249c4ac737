#pragma once

/// The background work of the etcd keyspace. The leader ends leases, compacts and sweeps, also if
/// it has no etcd port itself. Every server publishes its client URL and keeps its ServerFacts
/// current. Main thread.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/rpc/rpc.h"
#include "base/run/clock.h"
#include "base/run/metrics.h"
#include "daemon/etcd/service/compaction_policy.h"
#include "daemon/etcd/service/keyspace.h"
#include "daemon/expiry/leader_timers.h"
#include "daemon/replica/growth_guard.h"
#include "daemon/replica/replica.h"
#include "daemon/store/store.h"

namespace conclave::daemon::etcd {

struct RaftFacts {
  std::uint64_t cluster_id = 0;  ///< 0 = this server has no cluster yet.
  std::uint64_t term = 0;
  std::uint64_t commit_index = 0;
};

class Upkeep {
 public:
  struct Setting {
    Options options;
    SpaceLimits limits;
    std::string node_id;
    std::function<RaftFacts()> read_raft;
  };

  /// Registers with the replica, so before its start(). All references outlive this object.
  Upkeep(Loop& main, Replica& replica, Store& store, const Clock& clock, Metrics& metrics,
         Setting setting);

  void connect(api::Rpc& rpc, api::RpcHandlers& handlers) { timers_.connect(rpc, handlers); }
  void start();
  void stop();
  Shared shared() { return {setting_.options, facts_, timers_}; }

 private:
  void on_changes(const ChangeSet& changes);
  void restart_timers();
  Command expiry_of(const std::string& id);
  void update_raft_facts();
  void update_sizes(const Summary& summary, const Store::Usage& usage);
  void count_leader_change();
  Task<void> keep_time();
  Task<void> compact_if_due();
  Task<void> keep_compacted();
  Task<void> keep_advertised();
  /// nullopt if this server does not lead, or the command was refused.
  Task<std::optional<Outcome>> propose(EtcdChange change);

  Loop& main_;
  Replica& replica_;
  Store& store_;
  const Clock& clock_;
  const Setting setting_;
  const std::unique_ptr<Reader> reader_;
  ServerFacts facts_;
  LeaderTimers timers_;
  CompactionPolicy policy_;
  GrowthGuard space_;
  std::vector<Gauge*> gauges_;  ///< In the order of their table.
  Gauge& has_leader_;
  Counter& leader_changes_;
  Counter& compactions_;
  std::uint64_t leader_term_ = 0;  ///< Of the last leader that was counted.
  bool leading_ = false;
  bool stopped_ = false;
};

}  // namespace conclave::daemon::etcd
