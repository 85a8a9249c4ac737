#pragma once

/// What ends or begins by itself: stakes in locks, leases and delays of tasks, and keys with a time
/// of their own. All of it has a deadline in cluster time (daemon/tables/deadlines.h), and the
/// leader proposes EndOverdue when the first one has come (daemon/expiry/deadline_timer.h).

#include <cstdint>

#include "daemon/state/step.h"

namespace conclave::daemon {

/// A part of removals (removal.h): does what was due first, `through_ms` or earlier. False: nothing
/// was.
bool end_one_overdue(Step& step, std::uint64_t through_ms);

}  // namespace conclave::daemon
