#pragma once

/// Draws commands on so few names that they often meet each other's removals.

#include "base/core/rng.h"
#include "daemon/core/command/command.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon::steps {

/// What the clients of one run do.
enum class Subject : std::uint8_t { trees, keys, catalog, locks, queues, zookeeper, etcd };
inline constexpr std::uint64_t subject_count = 7;

/// `rows` supply the ids of sessions, lock requests and tasks.
CommandBody draw_command(Subject subject, const ReadRows& rows, Rng& rng);

}  // namespace conclave::daemon::steps
