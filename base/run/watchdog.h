#pragma once

/// Ends a ProcessFamily in time even if this program is killed or suspended: a process of its own,
/// at the other end of a pipe. Any thread; SIGPIPE must be ignored.

#include <sys/types.h>

#include <utility>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/run/file.h"

namespace conclave {

class Watchdog {
 public:
  /// Comes before the group, so that this never runs unwatched: its leader has to be started with
  /// leash() as ProcessOptions::announce_to. The group gets SIGKILL at `deadline`, by
  /// Clock::boot_now(). If this program dies before, it gets SIGTERM, and SIGKILL after `grace` at
  /// the latest.
  static Result<Watchdog> start(Nanos deadline, Nanos grace);
  int leash() const { return leash_.get(); }
  /// Requires: the leader was started.
  void put_off(Nanos deadline) const;
  /// Leaves the group alone.
  ~Watchdog();
  Watchdog(Watchdog&&) noexcept = default;
  Watchdog& operator=(Watchdog&&) = delete;

 private:
  Watchdog(pid_t pid, Descriptor leash) : pid_(pid), leash_(std::move(leash)) {}

  pid_t pid_;
  Descriptor leash_;  ///< Our end of the pipe; none if moved from.
};

}  // namespace conclave
