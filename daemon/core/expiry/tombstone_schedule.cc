#include "daemon/core/expiry/tombstone_schedule.h"

#include "base/core/thresholds.h"

namespace conclave::daemon {

void TombstoneSchedule::removed(std::uint64_t revision, Nanos now) {
  constexpr int granules_per_retention = 30;
  if (granules_.empty() || granules_.back().end < now) {
    granules_.push_back({.end = now + thresholds.tombstone_retention / granules_per_retention});
  }
  granules_.back().revision = revision;
}

std::optional<std::uint64_t> TombstoneSchedule::take_due(Nanos now) {
  std::optional<std::uint64_t> due;
  while (!granules_.empty() && granules_.front().end + thresholds.tombstone_retention <= now) {
    due = granules_.front().revision;
    granules_.pop_front();
  }
  return due;
}

}  // namespace conclave::daemon
