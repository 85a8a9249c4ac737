#pragma once

/// Raises the cluster's feature level when somebody wants what needs a higher one and every server
/// has a version that knows it. Until then an earlier version can read everything that is written.
/// Main thread of the leader.

#include <cstdint>

#include "api/rpc/rpc.h"
#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/members/raft_control.h"
#include "daemon/replica/replica.h"

namespace conclave::daemon {

class FeatureDemand {
 public:
  /// All references outlive this object.
  FeatureDemand(Loop& main, api::Rpc& rpc, Replica& replica, RaftControl& raft)
      : main_(main), rpc_(rpc), replica_(replica), raft_(raft) {}

  /// A command of that level was refused. Does nothing while it is looking already.
  void want(std::uint64_t level) { look(level, 1); }
  /// The cluster is new: it begins with that level if its founders know it. Some may not answer
  /// yet.
  void begin_with(std::uint64_t level) { look(level, founding_attempts); }

 private:
  static constexpr int founding_attempts = 30;  ///< One a second.

  void look(std::uint64_t level, int attempts);
  Task<void> raise(std::uint64_t level, int attempts);
  Task<Result<void>> ask_servers(std::uint64_t level);

  Loop& main_;
  api::Rpc& rpc_;
  Replica& replica_;
  RaftControl& raft_;
  bool is_looking_ = false;
};

}  // namespace conclave::daemon
