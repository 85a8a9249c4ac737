#pragma once

/// The time of backups: the leader's wall clock, without its brief steps. Object names keep their
/// times for weeks, so one bad reading must not reach them. Main thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/run/clock.h"

namespace conclave::daemon::backup {

/// Clocks that differ by less agree.
inline constexpr Nanos clock_tolerance = std::chrono::seconds(1);
/// A step of the wall clock counts once it has lasted this long.
inline constexpr Nanos clock_step_patience = std::chrono::minutes(1);

class BackupClock final : public Clock {
 public:
  explicit BackupClock(const Clock& host)
      : host_(host), offset_(host.wall_now() - host.boot_now()) {}

  Nanos boot_now() const override { return host_.boot_now(); }
  Nanos wall_now() const override { return host_.boot_now() + offset_; }

  /// Goes on from the record of an earlier process, so that a restart does not make a step count.
  /// After a reboot nothing is known, and an early step is taken for the clock's synchronisation.
  void resume(std::string_view record, std::string_view boot_id);
  /// "" while the host's clock disagrees, and if the last record still holds.
  std::string new_record(std::string_view boot_id);

  /// On the leader, and on a server that has no word from it. Call it every second or so.
  void follow_host();
  void follow_leader(Nanos leader_now);

  /// The time of a log entry: the one that the leader wrote, unless its clock had stepped. Call it
  /// in the order of the log.
  Nanos time_of_entry(Nanos written, std::uint64_t cluster_time_ms);

 private:
  const Clock& host_;
  Nanos offset_;
  Nanos recorded_offset_{};
  Nanos unproven_until_{};              ///< Boot time.
  std::optional<Nanos> differs_since_;  ///< Boot time.
  std::optional<Nanos> entry_offset_;   ///< The last entry's time minus its cluster time.
};

}  // namespace conclave::daemon::backup
