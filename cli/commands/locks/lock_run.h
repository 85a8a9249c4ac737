#pragma once

/// Running a command while holding a lock: what `lock` and `elect` have in common.

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/core/duration.h"
#include "cli/commands/child_command.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/locks/leased_command.h"

namespace conclave::cli {

/// 15 seconds without a renewal, as for the session of other locks, and the command's grace.
inline constexpr Nanos lease_time_standard = std::chrono::seconds(15) + child_grace;

/// The flag -ttl.
Result<Nanos> read_lease_time(const ParsedFlags& flags);

struct LockOptions {
  std::string prefix;
  CommandLine command;
  std::string name;  ///< Of the session, or with -fair of the owner; "" = any.
  std::string text;  ///< With -fair: what the holder says about himself.
  std::uint64_t holders_max = 1;
  std::uint64_t monitor_retries = 3;
  Nanos timeout{};  ///< For acquiring the lock; 0 = none.
  bool pass_stdin = false;
  bool verbose = false;
  bool child_exit_code = false;
  // Only with -fair.
  std::vector<std::string> with;  ///< More locks.
  std::string label;
  Nanos ttl = lease_time_standard;
  int conflict_exit_code = exit_too_late;
  bool is_shared = false;
  bool waits = true;
};

/// The command of a holder. `fence`: "" = the lock has none.
ProcessOptions locked_process(const LockOptions& options, const std::string& fence,
                              const Terminal& terminal);

/// Notices at once if a lock with a queue is released by another client or revoked. `owner`: ""
/// = it is the only holder. Failures are the lease's business.
Task<void> watch_lock(Loop* loop, AgentTasks* agent, LeasedCommand* command, std::string path,
                      std::uint64_t fence, std::string owner);

/// Under a lock with a queue (/v1/lock). Returns the exit code; what went wrong has been printed.
int run_under_fair_lock(Terminal& terminal, const AgentClient& client, const LockOptions& options);

}  // namespace conclave::cli
