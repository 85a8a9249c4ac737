#pragma once

/// Running a command while holding a lock: what `lock` and `elect` have in common.

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/duration.h"
#include "cli/commands/child_command.h"
#include "cli/commands/client_flags.h"

namespace conclave::cli {

struct LockOptions {
  std::string prefix;
  std::vector<std::string> words;  ///< The command.
  std::string name;                ///< Of the session, or with -fair of the owner; "" = any.
  std::string text;                ///< With -fair: what the holder says about himself.
  std::uint64_t holders_max = 1;
  std::uint64_t monitor_retries = 3;
  Nanos timeout{};  ///< For acquiring the lock; 0 = none.
  bool shell = true;
  bool pass_stdin = false;
  bool verbose = false;
  bool child_exit_code = false;
};

/// The command of a holder. `fence`: "" = the lock has none.
ProcessOptions locked_process(const LockOptions& options, const std::string& fence,
                              const Terminal& terminal);

/// Under a lock with a queue (/v1/lock). Returns the exit code; what went wrong has been printed.
int run_under_fair_lock(Terminal& terminal, const AgentClient& client, const LockOptions& options);

}  // namespace conclave::cli
