#pragma once

/// Child processes: script checks, watch handlers, `lock` and `exec`. A child runs in its own
/// process group with default signal handling, and inherits only the three standard descriptors.
///
/// A program that starts children first calls take_default_signals(): our parent may have set
/// SIGCHLD to be ignored, and then the kernel discards exit statuses.

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave {

struct ProcessOptions {
  /// The program (looked up in PATH if it has no slash) and its arguments; never empty.
  std::vector<std::string> argv;
  /// "NAME=value", added to our own environment; a later one of the same name wins.
  std::vector<std::string> environment;
  std::string working_directory;  ///< Empty: ours.
  /// What the child reads from standard input; nullopt lets it read ours (a terminal, a pipe).
  std::optional<std::string> input = std::string();
  /// True: standard output and error are collected together. False: they are ours.
  bool capture_output = true;
  /// False: standard error stays ours even with `capture_output`.
  bool capture_errors = true;
  /// True: the child leads a process group of its own and signals go to all of it. False: it stays
  /// in ours, which an interactive child needs to read from the terminal.
  bool own_group = true;
  /// Ours above 2 that the child gets as well, in ascending order. With `announce_to`, a
  /// LISTEN_PID that names this process then names the child, as sd_listen_fds(3) requires.
  std::vector<int> descriptors;
  /// A descriptor to which the child writes its pid_t before the program begins; -1 = none.
  int announce_to = -1;
  /// The child starts with SIGTTOU blocked, so it can set the terminal's modes from the background.
  /// Requires `announce_to`.
  bool may_set_terminal = false;
  /// Only this many bytes at the end of the output are kept.
  std::size_t output_max = 4096;
  /// After this the whole process group is killed; zero for no limit.
  Nanos timeout{0};
};

struct ProcessResult {
  int exit_code = 0;              ///< As a shell says it: 128 + signal for a child ended by one.
  int signal = 0;                 ///< The signal that ended it, or 0.
  bool timed_out = false;         ///< Killed by us because of `timeout`.
  std::string output;             ///< The tail, at most output_max bytes.
  std::uint64_t output_size = 0;  ///< Bytes of output in total.
};

/// A running child. Loop thread only. Destroying it kills the group if the child still runs, and
/// reaps it.
class Process {
 public:
  static Result<Process> start(Loop& loop, ProcessOptions options);
  ~Process();
  Process(Process&&) noexcept = default;
  Process& operator=(Process&&) = delete;

  pid_t pid() const;
  /// Sends a signal to the child's process group (to the child alone without a group of its own);
  /// no effect once it has ended.
  void send_signal(int signal);
  /// Waits until the child itself has ended; others that it started may still run. Once; keep this
  /// object alive meanwhile. Fails if the child ended but its exit status is lost.
  Task<Result<ProcessResult>> wait();

 private:
  struct Child;
  explicit Process(std::shared_ptr<Child> child);
  /// Shared with the handlers that are under way.
  std::shared_ptr<Child> child_;
};

/// start() and wait() in one. Fails if the program cannot be started or its exit status is lost.
Task<Result<ProcessResult>> run_process(Loop& loop, ProcessOptions options);

/// This process ignores SIGHUP, as under nohup. Its children then do so too.
bool ignores_hangups();

/// Those above 2 that an exec() would pass on, in ascending order. Before this program has opened a
/// socket, they are those that its caller gave it.
std::vector<int> inheritable_descriptors();

/// Unblocks all signals and keeps the exit statuses of children. For main().
void take_default_signals();

/// Opens /dev/null for each of descriptors 0, 1 and 2 that is closed, as cron may leave them: the
/// next file opened would get that number, and printed text would end up in it. For main().
void open_standard_descriptors();

}  // namespace conclave
