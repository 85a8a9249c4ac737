#pragma once

/// Estimates the work of applying a command, before it is proposed. The leader fills a log entry
/// only up to `entry_rows_max`, because an entry is applied in one turn of the loop, and it shares
/// the log between clients by this cost. The estimate is no part of the replicated state.

#include <cstdint>

#include "daemon/core/command/command.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// The estimated rows of one log entry, unless it has a single command.
inline constexpr std::uint64_t entry_rows_max = 2 * command_rows_max;

/// A row counts once more for each of these many bytes. From bounded_steps_level on this also
/// decides where a step ends, so it must not change.
inline constexpr std::uint64_t bytes_per_row = 1024;

/// At least the rows that the command writes in this state, plus an eighth of those that it reads.
/// From command_rows_max on it only says that the command is large: it may fill a whole step, and
/// needs bounded_steps_level to be kept to that.
///
/// The function reads rows only until the estimate reaches command_rows_max, and none for a write
/// of a single key. So it leaves out two costs that earlier commands have paid for: the value that
/// such a write replaces, and the trimming of the history and of stored outcomes.
std::uint64_t expected_rows(const Command& command, const ReadRows& rows);

}  // namespace conclave::daemon
