#pragma once

/// The rule for two histories of a cluster that meet. A history stops by itself only if nothing is
/// lost with it; otherwise an operator retires one (retirement.h). Pure.

#include <cstdint>
#include <span>

#include "daemon/cluster/members/history/rule.h"

namespace conclave::daemon {

/// Whether a history has served an agent or has taken a client's write since the other one began.
enum class Use : std::uint8_t {
  /// Its logs have no client's write after the fork, and it has no agent. No clock decides this.
  unused,
  in_doubt,  ///< It does not stop, and is no reason for a later history to stop.
  used,
};

/// The servers of one history that have answered; at least one. The first one stands for it.
using Side = std::span<const ClusterHistory>;

Use use_of(Side side, Side other);

/// Whether `own` must stop. It must have a majority of its voters, because each acknowledged write
/// is in the log of one of them. The result is never true for both sides.
bool must_stop(Side own, Side other);

/// Whether that server's history has taken the place of the one with this epoch, and its counters
/// began above `revision`. Only an operator can give that place to a history with fewer rebuilds.
bool supersedes(const ClusterHistory& server, std::uint64_t epoch, std::uint64_t revision);

}  // namespace conclave::daemon
