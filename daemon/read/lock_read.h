#pragma once

/// Reads of locks with a queue.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/lock.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

/// So many of those who hold a lock, and of those who wait, are shown; all are counted.
inline constexpr std::size_t lock_participants_shown_max = 100;

/// The same of each lock in a list.
inline constexpr std::size_t listed_holders_max = 10;

struct LockRead {
  api::LockInfo info;
  std::uint64_t holders = 0;
  std::uint64_t gathered = 0;  ///< As in LockRow.
  std::uint64_t index = 0;     ///< Of the lock; of all locks if nobody holds it or waits.
};

/// Also of a lock that nobody has ever taken. `owner`: whose place is looked for; "" = nobody's.
LockRead read_lock(const ReadRows& rows, std::string_view lock, std::string_view owner);

/// Why a request for these locks, which allows `limit` holders, does not get them: the first one
/// that is taken or that another claim waits for. `own`: its claim if it waits, else 0.
std::string refusal_text(const ReadRows& rows, const std::vector<std::string>& locks,
                         std::uint64_t limit, std::uint64_t own);

/// All locks that somebody holds or waits for and whose names begin with `prefix`, by name. Returns
/// the index of the list, which is that of all locks: one that is free leaves nothing behind.
std::uint64_t list_locks(const ReadRows& rows, std::string_view prefix,
                         FunctionRef<void(const api::LockSummary&)> take);

}  // namespace conclave::daemon
