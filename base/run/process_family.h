#pragma once

/// A process group, plus the groups that its descendants have created (`timeout` creates one, for
/// instance). A process that has left these groups and lost its parent, such as a daemon, is not
/// tracked.

#include <sys/types.h>

#include <set>

namespace conclave {

class ProcessFamily {
 public:
  explicit ProcessFamily(pid_t group) : groups_{group} {}

  /// Signals all groups. It scans /proc for new groups first, because the signal may kill the
  /// parents that link to them.
  void send_signal(int number);
  /// True if any process remains. Reaps those that are our children, so no other code may wait for
  /// them.
  bool is_any_left();

 private:
  std::set<pid_t> groups_;
};

}  // namespace conclave
