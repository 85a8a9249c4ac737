#pragma once

/// A command in a process group of its own is stopped when it asks at the terminal, as sudo and ssh
/// do. This gives it the terminal then, and takes it back at the end. Loop thread only.

#include <sys/types.h>

#include "base/run/file.h"

namespace conclave::cli {

class ChildTerminal {
 public:
  /// `group`: the command's pid, and that of its group.
  explicit ChildTerminal(pid_t group);
  ~ChildTerminal() { take_back(); }
  ChildTerminal(const ChildTerminal&) = delete;
  ChildTerminal& operator=(const ChildTerminal&) = delete;

  /// False under cron and systemd.
  bool exists() const { return static_cast<bool>(terminal_); }
  /// If the command has been stopped, lets it go on with the terminal, or says why it cannot.
  void look();

 private:
  void take_back();
  bool give_to(pid_t group) const;

  const pid_t group_;
  const Descriptor terminal_;
  bool wants_it_ = false;  ///< The command is stopped until it gets the terminal.
};

}  // namespace conclave::cli
