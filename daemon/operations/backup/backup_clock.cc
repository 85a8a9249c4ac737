#include "daemon/operations/backup/backup_clock.h"

#include <chrono>

namespace conclave::daemon::backup {

void BackupClock::follow_host() {
  const Nanos now = host_.boot_now();
  const Nanos offset = host_.wall_now() - now;
  if (std::chrono::abs(offset - offset_) > clock_tolerance) {
    differs_since_ = differs_since_.value_or(now);
    if (now - *differs_since_ < clock_step_patience) return;
  }
  offset_ = offset;
  differs_since_.reset();
}

void BackupClock::follow_leader(Nanos leader_now) {
  offset_ = leader_now - host_.boot_now();
  differs_since_.reset();
}

Nanos BackupClock::time_of_entry(Nanos written, std::uint64_t cluster_time_ms) {
  const Nanos cluster_time = std::chrono::milliseconds(cluster_time_ms);
  // Cluster time never runs faster than a wall clock, so an entry is at least that much later.
  const Nanos earliest = entry_offset_ ? cluster_time + *entry_offset_ : written;
  Nanos time = written < earliest - clock_tolerance ? earliest : written;
  if (time > wall_now() + clock_tolerance) time = wall_now();
  entry_offset_ = time - cluster_time;
  return time;
}

}  // namespace conclave::daemon::backup
