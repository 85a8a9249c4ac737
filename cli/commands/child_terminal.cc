#include "cli/commands/child_terminal.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <string_view>

namespace conclave::cli {

ChildTerminal::ChildTerminal(pid_t group)
    : group_(group), terminal_(::open("/dev/tty", O_RDWR | O_CLOEXEC)) {}

void ChildTerminal::look() {
  siginfo_t stop{};
  const bool has_stopped =
      ::waitid(P_PID, static_cast<id_t>(group_), &stop, WSTOPPED | WNOHANG) == 0 &&
      stop.si_pid != 0;
  if (has_stopped) wants_it_ = stop.si_status == SIGTTIN || stop.si_status == SIGTTOU;
  if (wants_it_ && ::tcgetpgrp(terminal_.get()) == ::getpgrp() && give_to(group_)) {
    wants_it_ = false;
    ::kill(-group_, SIGCONT);
  } else if (has_stopped) {
    take_back();
    const std::string_view why =
        wants_it_
            ? "conclave: the command is stopped because it needs the terminal: bring it to the "
              "foreground\n"
            : "conclave: the command is stopped: continue it with SIGCONT, or end it with Ctrl-C\n";
    [[maybe_unused]] const auto said = write_all(STDERR_FILENO, why, "standard error");
  }
}

void ChildTerminal::take_back() {
  if (exists() && ::tcgetpgrp(terminal_.get()) == group_) give_to(::getpgrp());
}

/// A process in the background is stopped for this, unless it blocks SIGTTOU.
bool ChildTerminal::give_to(pid_t group) const {
  sigset_t blocked;
  sigset_t before;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGTTOU);
  ::pthread_sigmask(SIG_BLOCK, &blocked, &before);
  const bool is_given = ::tcsetpgrp(terminal_.get(), group) == 0;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return is_given;
}

}  // namespace conclave::cli
