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

  /// Signals all groups. Scans /proc first, because new groups are found through their parent
  /// processes, which the signal may kill.
  void send_signal(int number);
  /// True if any process remains. Also reaps our own children among them, so no other code may call
  /// waitpid() for those.
  bool is_any_left();

 private:
  std::set<pid_t> groups_;
};

}  // namespace conclave
