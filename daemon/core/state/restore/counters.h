#pragma once

/// The rule that keeps revisions, fencing tokens and zxids rising when a state is replaced.
///
/// Clusters that are built from one backup know nothing of each other, so only the clock can give
/// the later one the higher numbers. A counter therefore restarts at the *floor*: the microseconds
/// since 2026, which rise faster than any cluster writes. It never gets ahead of the clock by its
/// own steps, so no order or number of restores can make it go back. A counter that is ahead for
/// another reason, such as an imported zxid, restarts a whole number of eras above the floor, and
/// so follows the clock too. Pure.

#include <cstdint>

#include "base/core/duration.h"

namespace conclave::daemon {

/// How far a restore without RestoreRules raises a counter that is not below the floor.
inline constexpr std::uint64_t restore_revision_step = 1ull << 40;

/// The floor, for Restore::revision_floor. It is exact in JSON's doubles until 2300.
std::uint64_t revision_floor_at(Nanos unix_now);

/// Where a counter restarts whose highest known value is `latest`.
std::uint64_t counter_after(std::uint64_t latest, std::uint64_t floor);

}  // namespace conclave::daemon
