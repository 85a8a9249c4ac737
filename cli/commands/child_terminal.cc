#include "cli/commands/child_terminal.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <string_view>

namespace conclave::cli {

ChildTerminal::ChildTerminal(pid_t group)
    : group_(group), terminal_(::open("/dev/tty", O_RDWR | O_CLOEXEC)) {}

void ChildTerminal::resume_if_stopped() {
  siginfo_t stop{};
  const bool has_stopped =
      ::waitid(P_PID, static_cast<id_t>(group_), &stop, WSTOPPED | WNOHANG) == 0 &&
      stop.si_pid != 0;
  if (has_stopped) needs_terminal_ = stop.si_status == SIGTTIN || stop.si_status == SIGTTOU;
  if (needs_terminal_ && ::tcgetpgrp(terminal_.get()) == ::getpgrp() && give_to(group_)) {
    needs_terminal_ = false;
    ::kill(-group_, SIGCONT);
  } else if (has_stopped) {
    reclaim();
    const std::string_view why =
        needs_terminal_
            ? "conclave: the command is suspended because it needs the terminal: bring it to the "
              "foreground\n"
            : "the command is suspended: resume it with SIGCONT, or terminate it with Ctrl-C\n";
    [[maybe_unused]] const auto written = write_all(STDERR_FILENO, why, "standard error");
  }
}

void ChildTerminal::reclaim() {
  if (exists() && ::tcgetpgrp(terminal_.get()) == group_) give_to(::getpgrp());
}

/// Blocks SIGTTOU, which would otherwise stop a background process that calls tcsetpgrp().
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
