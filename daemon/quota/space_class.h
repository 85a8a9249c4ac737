#pragma once

/// Sorts commands by what they may use when space is short. daemon/replica/growth_guard.h has the
/// limit of each class. The class is no part of the replicated state. Pure.

#include <cstdint>

#include "daemon/command/command.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

/// The classes that are refused first come last. A command of several parts has the class of its
/// last one in this order.
enum class SpaceClass : std::uint8_t {
  removal,        ///< It adds nothing: a delete, the end of a session, the servers' own upkeep.
  health,         ///< A registered check changes its status.
  shrinking,      ///< A znode does not grow, or a key with a history loses at least half its size.
  small_rewrite,  ///< A small key does not grow, as when a leader renews its claim.
  rewrite,        ///< A large key does not grow, but its history does until it is trimmed.
  reserved,       ///< A session, a lease, a lock, or a small registration.
  data,
};

/// False if the command's class is `removal`. It reads no rows.
bool may_grow(const CommandBody& body);

/// Reads a bounded number of rows.
SpaceClass space_class_of(const CommandBody& body, const ReadRows& rows);
SpaceClass space_class_of(const ZkWrite& write, const ReadRows& rows);

/// The old versions in the state, which the leader trims and compacts when space is short.
std::uint64_t history_bytes_of(const ReadRows& rows);

}  // namespace conclave::daemon
