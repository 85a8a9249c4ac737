/// The program: `conclave`, or `consul` through a link of that name, which behaves the same.

#include <unistd.h>

#include <sys/prctl.h>
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <vector>

#include "api/http/client.h"
#include "base/run/process.h"
#include "base/run/process_one.h"
#include "cli/agent/process/agent_command.h"
#include "cli/commands/command.h"
#include "cli/offline/commands.h"

namespace conclave::cli {
namespace {

std::vector<Command> all_commands() {
  std::vector<Command> commands(client_commands().begin(), client_commands().end());
  commands.push_back({"agent", "Run an agent", run_agent});
  commands.push_back({"backup list", "List the backups in a destination", run_backup_list});
  commands.push_back({"backup restore", "Restore the latest state, or that of a point in time",
                      run_backup_restore});
  commands.push_back({"backup verify", "Check that backups can be restored", run_backup_verify});
  commands.push_back({"operator recover", "Rebuild the quorum from the last surviving server",
                      run_operator_recover});
  commands.push_back(
      {"snapshot inspect", "Show the contents of a saved snapshot", run_snapshot_inspect});
  commands.push_back({"validate", "Check configuration files", run_validate});
  std::ranges::sort(commands, {}, &Command::name);
  return commands;
}

std::string_view program_name(std::string_view path) {
  const auto slash = path.rfind('/');
  return slash == std::string_view::npos ? path : path.substr(slash + 1);
}

int run(int argc, char** argv) {
  const std::string name(program_name(argc > 0 ? argv[0] : "conclave"));
  // From the archive, the process would have the name of its loader.
  ::prctl(PR_SET_NAME, name.c_str());
  open_standard_descriptors();
  take_default_signals();
  leave_process_one_to_init();
  // A closed pipe must show up as a write error, not as a signal.
  std::signal(SIGPIPE, SIG_IGN);
  Terminal terminal{std::cin,
                    std::cout,
                    std::cerr,
                    [](std::string_view name) -> std::optional<std::string> {
                      const char* value = std::getenv(std::string(name).c_str());
                      return value == nullptr ? std::nullopt : std::optional<std::string>(value);
                    },
                    api::http_call_blocking,
                    api::http_call,
                    check_configuration,
                    ::isatty(STDOUT_FILENO) == 1};
  const Arguments arguments(argv + std::min(argc, 1), argv + argc);
  const std::vector<Command> commands = all_commands();
  const int code = dispatch(commands, name, terminal, arguments);
  std::cout.flush();
  return code;
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) { return conclave::cli::run(argc, argv); }
