#pragma once

/// Queues of tasks. A task is put once, and given out until somebody says that it is done.
///
///            ┌──────── its time has come ──────── delayed ◄─┐
///            ▼                                              │ after a pause
///   put ─► ready ── TakeTask ─► taken ── finish ─► gone     │
///     │      ▲                    ├── give_back ────────────┤
///     │      └── its lease ends ──┘                         └─► dead, after its last attempt
///     └─► behind, while another one of its order is not gone or dead
///
/// Whoever takes a task gets the oldest that is ready. His attempt has the revision of his TakeTask
/// as its number, and what he says about the task counts only while nobody else has taken it since:
/// so at most one attempt finishes it. Of those with the same `order` exactly one is not behind.
///
/// Leases and delays are in cluster time, and the leader ends them (overdue.h). A restore keeps
/// tasks: they are their owner's data.

#include <cstddef>
#include <cstdint>
#include <string>

#include "daemon/command/queue_commands.h"
#include "daemon/state/step.h"

namespace conclave::daemon {

/// Names of queues, orders and workers, in bytes.
inline constexpr std::size_t queue_name_bytes_max = 1024;
/// Shorter than this a client could not renew in time.
inline constexpr std::uint64_t task_lease_ms_min = 1000;
/// Of leases, delays and pauses.
inline constexpr std::uint64_t task_time_ms_max = 366ull * 24 * 3600 * 1000;
/// A pause is doubled until it is as long.
inline constexpr std::uint64_t task_pause_ms_max = 3600ull * 1000;

/// For so long a worker that reports too late learns that another one has finished its task.
inline constexpr std::uint64_t finisher_age_ms_max = 24ull * 3600 * 1000;

/// The lease or the delay of a task is over.
void end_task_time(Step& step, std::uint64_t number);

// Parts of removals (removal.h). Each does one piece of the work; false: there is nothing left.
// They leave alone what was put after the revision `begun`.
bool drop_tasks(Step& step, const std::string& queue, bool only_dead, std::uint64_t begun);
bool revive_tasks(Step& step, const std::string& queue, std::uint64_t begun);

}  // namespace conclave::daemon
