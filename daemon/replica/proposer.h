#pragma once

/// Takes commands in, and gets each to an outcome: on the leader through its own log, elsewhere
/// through the leader (forwarder.h). What one turn of main brings, or arrives while the last write
/// to the log runs, becomes one entry. raft_replica.h says what is promised when a leader is lost.
/// Main thread, except propose().

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "daemon/replica/agent_order.h"
#include "daemon/replica/context.h"
#include "daemon/replica/forwarder.h"
#include "daemon/replica/growth_guard.h"
#include "daemon/replica/proposals.h"

namespace conclave::daemon {

class Proposer {
 public:
  explicit Proposer(ReplicaContext& context);

  /// Any loop. `as_leader`: only in this server's present leadership. `place`: of a write of an
  /// agent, or nullptr.
  Task<Result<Outcome>> propose(Command command, bool as_leader,
                                std::unique_ptr<AgentWrite> place = {});

  /// Called when a command is refused here because the state's feature level is lower than this.
  void on_feature_wanted(std::function<void(std::uint64_t level)> listener) {
    feature_wanted_ = std::move(listener);
  }
  void accept(Proposal&& proposal);
  void forget_agent(const std::string& node_id) { agent_order_.forget(node_id); }
  std::uint64_t count() const { return proposals_.count(); }

  void flush_at_end_of_iteration();
  void flush();
  /// What is past its deadline.
  void expire(Nanos now);
  void sample_usage(Nanos now);
  /// Refuses what was queued in a leadership that has ended.
  void refuse_outdated();
  /// Goes on with the removals that an earlier leader did not complete.
  void resume_jobs();
  /// What is under way waits for the next leader as if it had come now.
  void restart_deadlines();
  void stop();

  // --- around the entries that are applied
  std::size_t queued() const { return proposals_.queued(); }
  /// The state goes on at this index: a snapshot may have taken the place of earlier entries that
  /// this server had proposed.
  void settle_skipped(raft::Index applied_from);
  /// What this server proposed as that very entry.
  std::optional<ProposedEntry> applied(raft::Index index, raft::Term term) {
    return proposals_.applied(index, term);
  }
  void finish(Proposal&& proposal, Outcome outcome);
  /// `queued`: before the entries were applied. If there is more now, other entries took the place
  /// of proposals, which are queued again.
  void look_at_overwritten(std::size_t queued);
  void settle_doubts() { forwarder_.settle_doubts(); }

  void refuse(Proposal&& proposal, Error error);

 private:
  Task<Result<Outcome>> decide(Proposal proposal, bool as_leader);
  Result<void> admit(Proposal& proposal);
  Result<void> admit_level(std::uint64_t needed) const;
  bool is_late(Proposal& proposal);
  void enqueue(Proposal&& proposal);
  void append_queued();
  void expire_proposals(Nanos now);

  ReplicaContext& context_;
  Proposals proposals_;
  Forwarder forwarder_;
  GrowthGuard growth_;
  AgentOrder agent_order_;
  std::function<void(std::uint64_t)> feature_wanted_;
  bool flush_scheduled_ = false;
  Nanos next_usage_sample_{};
};

}  // namespace conclave::daemon
