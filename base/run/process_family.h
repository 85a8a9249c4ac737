#pragma once

/// A process group, and the groups that its descendants have made: `timeout` makes one, for
/// instance. Whoever has left the groups and lost his parent is not found, as a daemon wishes.

#include <sys/types.h>

#include <set>

namespace conclave {

class ProcessFamily {
 public:
  explicit ProcessFamily(pid_t group) : groups_{group} {}

  /// Looks for further groups in /proc first, so that the signal does not cut the way to them.
  void send_signal(int number);
  /// Reaps those of them that are our children. Requires: nobody else waits for these.
  bool is_any_left();

 private:
  std::set<pid_t> groups_;
};

}  // namespace conclave
