#pragma once

/// Handles deadlines: lock holds, task leases and delays, and keys with a TTL. Deadlines are in
/// cluster time (daemon/core/tables/deadlines.h), and the leader proposes EndOverdue when the
/// earliest is due (daemon/core/expiry/replica_jobs.h).

#include <cstdint>

#include "daemon/core/state/step.h"

namespace conclave::daemon {

/// A step of removals (removal.h): handles one deadline at or before `through_ms`. Returns false if
/// none is due.
bool end_one_overdue(Step& step, std::uint64_t through_ms);

}  // namespace conclave::daemon
