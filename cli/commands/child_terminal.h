#pragma once

/// A command in its own process group is stopped when it prompts on the terminal, as sudo and ssh
/// do. This class then makes the command the terminal's foreground process group, and takes the
/// terminal back at the end. Loop thread only.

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
  /// If the command is stopped, moves it to the foreground and resumes it. Prints the reason if
  /// that is not possible.
  void resume_if_stopped();

 private:
  void reclaim();
  bool give_to(pid_t group) const;

  const pid_t group_;
  const Descriptor terminal_;
  bool needs_terminal_ = false;  ///< The command is stopped until it gets the terminal.
};

}  // namespace conclave::cli
