#pragma once

/// Ends what has a deadline (daemon/state/overdue.h): stakes in locks, leases and delays of tasks,
/// keys with a time of their own. Deadlines are part of the state, in cluster time, so a new leader
/// goes on where the last one was. The leader waits for the earliest and proposes EndOverdue, which
/// apply() judges by the time of its log entry. Main thread.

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
  /// Registers with the replica, so before its start(). `next_deadline` reads the earliest one
  /// off this server's state (daemon/tables/deadlines.h). All references outlive this object.
  DeadlineTimer(Loop& main, Replica& replica,
                std::function<std::optional<std::uint64_t>()> next_deadline);

  void start();
  void stop();
  /// One look at the clock; what the timer does, public for tests.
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
  /// Nothing is due earlier. It may have been renewed since.
  std::uint64_t due_ms_ = never;
  bool leading_ = false;
  bool stopped_ = false;
};

}  // namespace conclave::daemon
