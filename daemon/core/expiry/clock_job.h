#pragma once

/// Keeps the cluster time in the log while no client writes. A new leader counts on from the last
/// entry, so every deadline would otherwise be late by the time for which the cluster was quiet.

#include <cstdint>
#include <functional>

#include "daemon/core/expiry/replica_jobs.h"

namespace conclave::daemon {

/// The most that a change of leader loses while a client's deadline is open.
inline constexpr std::uint64_t clock_lag_ms_max = 1000;
/// The same at other times, when only retentions run.
inline constexpr std::uint64_t idle_clock_lag_ms_max = 600'000;

/// A server that `is_alone` also appends an entry after its last write. Damage to the last batch
/// looks like a torn write, and no peer could repair it.
void add_clock_job(const ReplicaJobParts& parts, std::function<bool()> is_alone);

}  // namespace conclave::daemon
