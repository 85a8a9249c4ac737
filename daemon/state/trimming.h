#pragma once

/// Keeps the past within its limits, a little with each command: the oldest changes go from the
/// changes table, or move to the shelf of their prefix (daemon/tables/shelves.h), and the oldest of
/// each shelf go by its own limits. The shelf of a prefix that is not configured any more is
/// emptied in the same way. Versions of the catalog follow their changes.

#include <cstdint>

#include "api/model/history.h"
#include "base/core/duration.h"
#include "daemon/store/rows.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

/// The command that is ending.
struct TrimOccasion {
  std::uint64_t revision = 0;  ///< Its changes stay.
  std::uint64_t added = 0;     ///< How many they are: a few hundred more may go.
  Nanos wall_time{};
};

void trim_changes(Rows& rows, Meta& meta, const api::HistoryConfig& config,
                  const TrimOccasion& occasion);

}  // namespace conclave::daemon
