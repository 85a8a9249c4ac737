#pragma once

/// Trims the history when no write does: changes that have become too old, and the oldest ones
/// while the state is near its quota (daemon/state/trimming.h). Main thread; only the leader acts.

#include <cstdint>

#include "base/run/clock.h"
#include "base/run/loop.h"
#include "daemon/replica/replica.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

/// Runs as long as the loop. All pointers outlive it. `quota_bytes`: 0 = none.
Task<void> keep_history_trimmed(Loop* main, const Clock* clock, Replica* replica,
                                const Store* store, Reader* reader, std::uint64_t quota_bytes);

}  // namespace conclave::daemon
