#pragma once

/// Says when a read may be answered from this server's state. A stale read may at once, and so may
/// any read that consistency allows while this server leads with a valid lease. Otherwise the read
/// waits until somebody says how far the state must have been applied, and until it has: a leader
/// asks its quorum, every other server asks the leader. All reads that one turn of main brings are
/// asked for together.

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "daemon/replica/caller.h"
#include "daemon/replica/context.h"
#include "daemon/replica/lease_clock.h"
#include "daemon/replica/replica.h"

namespace conclave::daemon {

class ReadGate {
 public:
  explicit ReadGate(ReplicaContext& context);

  // Any loop.
  Task<Result<ReadPermit>> permit(Consistency consistency);
  /// False = the read has to wait. No lock, no allocation, and for a cluster of one no look at the
  /// clock either.
  bool permit_now(Consistency consistency, ReadPermit& permit) const;

  // Main.
  /// As leader: the index that a server must have applied before it answers reads that were asked
  /// for before this call.
  void find_index(Caller<raft::Index> caller);
  /// Tick number `tick` of the raft host fires at `now`.
  void ticked(std::uint64_t tick, Nanos now) { lease_clock_.ticked(tick, now); }
  /// Tells the other loops where this server stands: after every change of leader, lease or role.
  void publish();
  void ask_at_end_of_iteration();
  /// Another leader, or none: whoever was asked is not waited for.
  void ask_again();
  /// The state has gone on.
  void applied();
  void expire(Nanos now);
  void stop();

 private:
  struct Waiting {
    Consistency consistency;
    Nanos deadline{};
    Caller<ReadPermit> caller;
  };
  /// The reads of one consistency that have no index yet, by their ids.
  struct Lane {
    std::vector<std::uint64_t> waiting;  ///< Not asked for.
    std::vector<std::uint64_t> asked;    ///< By the call to the leader that is under way.
    std::uint64_t call = 0;              ///< Which; 0 = none.
  };

  void accept(Consistency consistency, Caller<ReadPermit> caller);
  Lane& lane_of(Consistency consistency);
  void ask();
  void ask_quorum();
  Task<void> ask_leader(Consistency consistency, std::uint64_t call, std::string address);
  void leader_answered(Consistency consistency, std::uint64_t call, Result<std::string> reply);
  void confirmed(const std::vector<std::uint64_t>& ids, const Result<raft::Index>& index);
  void answer(std::uint64_t id);

  ReplicaContext& context_;
  LeaseClock lease_clock_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Waiting> reads_;
  std::array<Lane, 2> lanes_;  ///< Standard and consistent.
  bool ask_scheduled_ = false;
  /// Confirmed at an index that is not applied here yet.
  std::map<raft::Index, std::vector<std::uint64_t>> to_apply_;

  // What other loops see of the standing. Written on main, read anywhere; one word each, so no lock
  // is needed on the read path.
  /// Boot clock, ns: until then the leader's reads need no question; 0 = not at all.
  std::atomic<std::int64_t> lease_until_ns_{0};
  std::atomic<bool> lease_is_endless_{false};
  std::atomic<bool> known_leader_{false};
  /// Boot clock, ns: when a leader was last heard, for followers.
  std::atomic<std::int64_t> contact_ns_{0};
};

}  // namespace conclave::daemon
