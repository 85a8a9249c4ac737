#pragma once

/// Handles deadlines (daemon/state/overdue.h): lock holds, task leases and delays, and keys with a
/// TTL. Deadlines are stored in the state, in cluster time, so a new leader continues where the
/// previous one stopped. The leader waits for the earliest deadline and proposes EndOverdue, which
/// apply() evaluates at the time of its log entry. Main thread.

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>

#include "base/run/condition.h"
#include "base/run/loop.h"
#include "daemon/replica/replica.h"

namespace conclave::daemon {

class DeadlineTimer {
 public:
  /// Registers with the replica, so construct it before the replica starts. `next_deadline` reads
  /// the earliest deadline from this server's state (daemon/tables/deadlines.h). All references
  /// must outlive this object.
  DeadlineTimer(Loop& main, Replica& replica,
                std::function<std::optional<std::uint64_t>()> next_deadline);

  void start();
  void stop();
  /// Wakes the timer so that it checks the clock. Public for tests.
  void look() { changed_.notify_all(); }

 private:
  static constexpr std::uint64_t never = std::numeric_limits<std::uint64_t>::max();

  void on_changes(const ChangeSet& changes);
  void expect(std::uint64_t at_ms);
  Task<void> keep_time();

  Loop& main_;
  Replica& replica_;
  std::function<std::optional<std::uint64_t>()> next_deadline_;
  Condition changed_;
  /// Lower bound of the next deadline, which may have been extended since.
  std::uint64_t due_ms_ = never;
  bool leading_ = false;
  bool stopped_ = false;
};

}  // namespace conclave::daemon
