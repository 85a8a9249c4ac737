#pragma once

/// A command in its own process group is stopped when it prompts on the terminal, as sudo and ssh
/// do. This class then hands it the terminal, and reclaims the terminal at the end. Loop thread
/// only.

#include <sys/types.h>

#include "base/run/file.h"

namespace conclave::cli {

class ChildTerminal {
 public:
  /// `group` is the command's PID, which is also its process group ID.
  explicit ChildTerminal(pid_t group);
  ~ChildTerminal() { reclaim(); }
  ChildTerminal(const ChildTerminal&) = delete;
  ChildTerminal& operator=(const ChildTerminal&) = delete;

  /// Whether there is a controlling terminal. False under cron and systemd.
  bool exists() const { return static_cast<bool>(terminal_); }
  /// If the command is stopped, hands it the terminal and resumes it, or prints why that is not
  /// possible.
  void resume_if_stopped();

 private:
  void reclaim();
  bool give_to(pid_t group) const;

  const pid_t group_;
  const Descriptor terminal_;
  bool needs_terminal_ = false;  ///< The command is stopped until it gets the terminal.
};

}  // namespace conclave::cli
