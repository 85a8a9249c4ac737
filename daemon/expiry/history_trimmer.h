#pragma once

/// Trims the history in the background: changes that exceed the age limit, and the oldest changes
/// while the state is near its quota (daemon/state/trimming.h). Main thread; only the leader acts.

#include <cstdint>

#include "base/run/clock.h"
#include "base/run/loop.h"
#include "daemon/replica/replica.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

/// Runs until the loop stops, and all pointers must outlive it. `quota_bytes`: 0 = no quota.
Task<void> keep_history_trimmed(Loop* main, const Clock* clock, Replica* replica,
                                const Store* store, Reader* reader, std::uint64_t quota_bytes);

}  // namespace conclave::daemon
