#include "daemon/core/request/point_in_time.h"

#include <utility>

#include "daemon/core/command/feature_level.h"

namespace conclave::daemon {

Result<std::uint64_t> PointInTime::find(const History& history) const {
  if (history.meta().feature_level < history_level) {
    return refuse(
        "history is not enabled yet: when all servers are upgraded, run `conclave operator "
        "feature-level -raise`");
  }
  if (unix_ms) return history.revision_at(*unix_ms);
  Result<void> readable = history.check(revision);
  if (readable) return revision;
  const bool looks_like_unix_time = revision >= 1'500'000'000 && revision < 4'000'000'000;
  if (looks_like_unix_time) {
    readable.error().message += " (a number is a revision; write a time as 2026-03-01T10:00:00Z)";
  }
  return std::unexpected(std::move(readable).error());
}

}  // namespace conclave::daemon
