#pragma once

/// What the parts of the replica (raft_replica.h) share: the raft host, the state, its clock, the
/// way to the leader, and the answers for those who wait. Main thread.

#include <atomic>
#include <cstdint>

#include "api/rpc/lasting_calls.h"
#include "base/core/result.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/replica/caller.h"
#include "daemon/replica/cluster_clock.h"
#include "daemon/replica/leader_contact.h"
#include "daemon/replica/options.h"
#include "daemon/store/store.h"
#include "raft/host/host.h"

namespace conclave::daemon {

struct ReplicaMetrics {
  explicit ReplicaMetrics(Metrics& metrics);
  Counter& applied_entries;
  Counter& applied_commands;
  Counter& leaderships;
  Counter& candidacies;
  Counter& refused_growth;
  Counter& refused_full;
  Counter& forwarded;
  Counter& forward_calls;
  Counter& forward_failed;
  Counter& read_index_calls;
  Counter& read_index_reads;
  Histogram& commit_time;
  Histogram& apply_time;
  Gauge& is_leader;
  Gauge& last_index;
  Gauge& applied_index;
  Gauge& commit_index;
  Gauge& proposals;
};

inline Error not_leading() { return {ErrorCode::no_leader, "this server does not lead"}; }

class ReplicaContext {
 public:
  /// References outlive it. Initialises an empty store.
  ReplicaContext(Loop& in_loop, const Clock& by_clock, Metrics& in_metrics, Store& in_store,
                 const ReplicaOptions& with_options);

  /// Also before the first entry of its term is applied, when `leading` is still false.
  bool is_leader() const;
  /// The present term, once there is a host.
  raft::Term term() const { return host->node().current_term(); }
  raft::Index applied() const { return {store.applied().index}; }
  bool may_ask_leader() const;
  /// Hands over the collected answers when this turn of the loop ends.
  void deliver_at_end_of_iteration();

  Loop& main;
  const Clock& clock;
  Store& store;
  const ReplicaOptions options;
  ReplicaMetrics metrics;
  ClusterClock cluster_clock;
  LeaderContact leader;
  Answers answers;
  api::LastingRpc* rpc = nullptr;  ///< nullptr = this server answers as leader only.
  raft::Host* host = nullptr;      ///< nullptr = this server has no cluster yet.
  bool leading = false;            ///< It has announced its leadership, and not yet its end.
  bool stopped = false;
  /// Of the state. It never falls, except when another state is put in its place. Any thread.
  std::atomic<std::uint64_t> feature_level;

 private:
  bool delivery_scheduled_ = false;
};

}  // namespace conclave::daemon
