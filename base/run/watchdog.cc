#include "base/run/watchdog.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>

namespace conclave {
namespace {

constexpr std::chrono::milliseconds group_look_period{20};

/// After fork(), so with nothing but system calls.
[[noreturn]] void keep_watch(int leash, pid_t group, Nanos grace) {
  sigset_t all;
  sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  ::dup2(leash, STDIN_FILENO);
  ::closefrom(STDIN_FILENO + 1);
  char nothing = 0;
  while (::read(STDIN_FILENO, &nothing, 1) < 0 && errno == EINTR) {
  }
  bool is_left = ::kill(-group, SIGTERM) == 0;
  for (; is_left && grace > Nanos{}; grace -= group_look_period) {
    ::poll(nullptr, 0, group_look_period.count());
    is_left = ::kill(-group, 0) == 0;
  }
  if (is_left) ::kill(-group, SIGKILL);
  ::_exit(0);
}

}  // namespace

Result<Watchdog> Watchdog::start(pid_t group, Nanos grace) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return fail_errno("make", "a pipe for a watchdog", errno);
  const Descriptor theirs(ends[0]);
  Descriptor ours(ends[1]);
  const pid_t pid = ::fork();
  if (pid < 0) return fail_errno("start", "a watchdog", errno);
  if (pid == 0) keep_watch(theirs.get(), group, grace);
  ::setpgid(pid, pid);  // What kills our whole group leaves it alive.
  return Watchdog(pid, std::move(ours));
}

Watchdog::~Watchdog() {
  if (!leash_) return;
  ::kill(pid_, SIGKILL);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

}  // namespace conclave
