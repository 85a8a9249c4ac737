#pragma once

/// Estimates the work of applying a command, before it is proposed. The leader fills a log entry
/// only up to `entry_rows_max`, because an entry is applied in one turn of the loop, and it shares
/// the log between clients by this cost. The estimate is no part of the replicated state.

#include <cstdint>

#include "daemon/command/command.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

/// The estimated rows of one log entry, unless it has a single command.
inline constexpr std::uint64_t entry_rows_max = 2 * command_rows_max;

/// About the most rows that the command reads and writes in this state; at least 1. The function
/// itself reads only a few rows, and none for the most frequent commands.
std::uint64_t expected_rows(const Command& command, const ReadRows& rows);

}  // namespace conclave::daemon
