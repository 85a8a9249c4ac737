#pragma once

/// Code shared by `lock` and `elect` to run a command while holding a lock.

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/core/duration.h"
#include "cli/commands/child_command.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/locks/leased_command.h"

namespace conclave::cli {

/// Default TTL: 15 seconds, like the session of a session-based lock, plus the command's grace
/// period.
inline constexpr Nanos lease_time_standard = std::chrono::seconds(15) + child_grace;

/// Parses the -ttl flag.
Result<Nanos> read_lease_time(const ParsedFlags& flags);

struct LockOptions {
  std::string prefix;
  CommandLine command;
  std::string name;  ///< Session name, or with -fair the owner name; "" = default.
  std::string text;  ///< With -fair: the value that the holder publishes.
  std::uint64_t holders_max = 1;
  std::uint64_t monitor_retries = 3;
  Nanos timeout{};  ///< Timeout for acquiring the lock; 0 = none.
  bool pass_stdin = false;
  bool verbose = false;
  bool child_exit_code = false;
  // Only with -fair.
  std::vector<std::string> with;  ///< Additional locks to acquire at the same time.
  std::string label;
  Nanos ttl = lease_time_standard;
  int conflict_exit_code = exit_too_late;
  bool is_shared = false;
  bool waits = true;
};

/// Returns the process options for the command run under the lock. `fence` is "" if there is none.
ProcessOptions locked_process(const LockOptions& options, const std::string& fence,
                              const Terminal& terminal);

/// Watches a fair lock and stops `command` at once if another client releases or revokes the lock.
/// `owner` may be "" for a sole holder. Ignores failed requests; lease renewal detects outages.
Task<void> watch_lock(Loop* loop, AgentTasks* agent, LeasedCommand* command, std::string path,
                      std::uint64_t fence, std::string owner);

/// Runs the command under a fair lock (/v1/lock). Prints any error and returns the exit code.
int run_under_fair_lock(Terminal& terminal, const AgentClient& client, const LockOptions& options);

}  // namespace conclave::cli
