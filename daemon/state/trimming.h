#pragma once

/// Keeps the past within its limits, a little with each command: the oldest changes go from the
/// changes table, or move to the shelf of their prefix (daemon/tables/history/retention.h), and the
/// oldest of each shelf go by its own limits. The shelf of a prefix that is not configured any more
/// is emptied in the same way. Versions of the catalog follow their changes.

#include <cstdint>
#include <optional>

#include "api/model/history.h"
#include "base/core/duration.h"
#include "daemon/command/cluster_commands.h"
#include "daemon/store/rows.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

/// The command that is ending.
struct TrimOccasion {
  std::uint64_t revision = 0;  ///< Its changes stay.
  std::uint64_t added = 0;     ///< How many they are: a few hundred more may go.
  Nanos wall_time{};
  /// Set by TrimHistory: ages are looked at now, and so many bytes go besides.
  std::optional<std::uint64_t> demanded_bytes = std::nullopt;
};

/// Returns how many changes it has removed or moved.
std::uint64_t trim_changes(Rows& rows, Meta& meta, const api::HistoryConfig& config,
                           const TrimOccasion& occasion);

/// What the leader has to propose now, if anything: changes are older than their limit, or the
/// state takes more than three quarters of its quota (0 = none) and the history can give way.
std::optional<TrimHistory> trimming_due(const ReadRows& rows, Nanos wall_time,
                                        std::uint64_t state_bytes, std::uint64_t quota_bytes);

}  // namespace conclave::daemon
