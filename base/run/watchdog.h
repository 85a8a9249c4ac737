#pragma once

/// Ends a process group if this program dies, even by SIGKILL: a process of its own that waits for
/// a pipe to close. Any thread.

#include <sys/types.h>

#include <utility>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/run/file.h"

namespace conclave {

class Watchdog {
 public:
  /// The group would get SIGTERM, and SIGKILL after `grace`.
  static Result<Watchdog> start(pid_t group, Nanos grace);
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
