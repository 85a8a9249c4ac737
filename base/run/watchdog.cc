#include "base/run/watchdog.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>

#include "base/run/clock.h"
#include "base/run/process_family.h"

namespace conclave {
namespace {

/// Poll interval; short because the timeout of poll() does not advance while the host is suspended.
constexpr int watchdog_poll_ms = 50;

struct WatchdogMessage {
  Nanos deadline{};
  std::int64_t daemon = 0;  ///< A PID to exclude; 0 = the message is a new deadline.
};

void tell_watchdog(const Descriptor& leash, WatchdogMessage message) {
  // The write fails harmlessly if the group, and therefore the watchdog, has exited.
  [[maybe_unused]] const auto written = ::write(leash.get(), &message, sizeof message);
}

/// Runs in the forked child, so it may take no lock except the allocator's, which is fork-safe.
[[noreturn]] void keep_watch(const Clock& clock, int leash, Nanos deadline, Nanos grace,
                             FamilyParent parent) {
  sigset_t all;
  sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  ::prctl(PR_SET_NAME, "lease-watchdog");  // Renamed so that killall on our name misses it.
  ::dup2(leash, STDIN_FILENO);
  ::closefrom(STDIN_FILENO + 1);
  pid_t group = 0;
  if (::read(STDIN_FILENO, &group, sizeof group) != sizeof group) ::_exit(0);
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  parent.other_children.insert(::getpid());
  for (ProcessFamily family(group, parent); family.is_any_left();) {
    // Once the parent is dead, an orphan in a shared group can no longer be recognised.
    if (input.fd < 0 && family.shares_a_group()) family.send_signal(0);
    if (::poll(&input, 1, watchdog_poll_ms) <= 0) {
      if (clock.boot_now() < deadline) continue;
      family.send_signal(SIGKILL);
      break;
    }
    if (WatchdogMessage message; ::read(STDIN_FILENO, &message, sizeof message) > 0) {
      if (message.daemon == 0) deadline = message.deadline;
      if (message.daemon != 0) family.exclude(static_cast<pid_t>(message.daemon));
      continue;
    }
    family.send_signal(SIGTERM);
    deadline = std::min(deadline, clock.boot_now() + grace);
    input.fd = -1;
  }
  ::_exit(0);
}

}  // namespace

Result<Watchdog> Watchdog::start(Nanos deadline, Nanos grace, FamilyParent parent) {
  const Clock& clock = system_clock();
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return fail_errno("create", "a pipe for a watchdog", errno);
  const Descriptor theirs(ends[0]);
  Descriptor ours(ends[1]);
  const pid_t pid = ::fork();
  if (pid < 0) return fail_errno("start", "a watchdog", errno);
  if (pid == 0) keep_watch(clock, theirs.get(), deadline, grace, std::move(parent));
  ::setpgid(pid, pid);  // Own process group, so signals to our group miss the watchdog.
  return Watchdog(pid, std::move(ours));
}

void Watchdog::extend_deadline(Nanos deadline) const {
  tell_watchdog(leash_, {.deadline = deadline});
}

void Watchdog::exclude(pid_t daemon) const { tell_watchdog(leash_, {.daemon = daemon}); }

Watchdog::~Watchdog() {
  if (!leash_) return;
  ::kill(pid_, SIGKILL);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

}  // namespace conclave
