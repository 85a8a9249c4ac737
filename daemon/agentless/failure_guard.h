#pragma once

/// The mass-failure guard for one kind of check. If many checks fail together, the network has
/// probably failed and not the instances, so their deregistration waits. No clock and no I/O.

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/core/duration.h"

namespace conclave::daemon::agentless {

class FailureGuard {
 public:
  /// Among the checks that can deregister, at least this many and more than this share fail.
  static constexpr std::int64_t failing_min = 10;
  static constexpr std::int64_t failing_percent = 30;
  /// Or there are at least this many checks of any sort, and all of them fail.
  static constexpr std::int64_t all_failing_min = 5;
  /// Unless all checks fail, an overdue instance is kept no longer than this. Otherwise one
  /// deployment that leaves its old instances behind would end all deregistration.
  static constexpr Nanos hold_max = std::chrono::hours(1);

  /// `change` is 1 to add a check, and -1 to take it away.
  void count(bool can_deregister, bool is_failing, std::int64_t change);
  /// Notes whether there is a mass failure now.
  void look(Nanos now);
  /// Whether the instance of a check that has been overdue since `due` must stay. After a mass
  /// failure, it gets the time `recovery` to pass again.
  bool holds(Nanos due, Nanos recovery, Nanos now) const;

 private:
  struct Tally {
    std::int64_t checks = 0;
    std::int64_t failing = 0;
  };

  Tally all_;
  Tally deregistering_;
  std::optional<Nanos> many_failed_at_;
  std::optional<Nanos> all_failed_at_;
};

}  // namespace conclave::daemon::agentless
