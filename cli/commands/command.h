#pragma once

/// A command of the command line: its name, the function that runs it, and everything outside the
/// program that it may touch, which is passed in so that tests can supply their own.

#include <functional>
#include <iosfwd>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/http/client.h"
#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::cli {

/// Everything a command may touch.
struct Terminal {
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  /// An environment variable, nullopt when it is not set.
  std::function<std::optional<std::string>(std::string_view name)> environment;
  /// One HTTP request.
  std::function<Result<api::ClientResponse>(const api::ClientRequest&)> http;
  /// The same on a loop, for commands that do several things at once.
  std::function<Task<Result<api::ClientResponse>>(Loop&, api::ClientRequest)> http_task =
      api::http_call;
  /// Why an agent would refuse this configuration file or directory of this host.
  std::function<Result<void>(const std::string& path)> check_configuration = {};
  bool is_screen = false;  ///< `out` is a terminal, not a pipe or a file.
};

using Arguments = std::vector<std::string>;

/// Runs a command with the words that follow its name, and returns the exit code.
using CommandFunction = int(Terminal& terminal, const Arguments& arguments);

struct Command {
  std::string_view name;     ///< "members", "kv get", or "operator raft list-peers".
  std::string_view summary;  ///< One line of the overview.
  CommandFunction* run;
};

/// The commands of this folder: clients of the HTTP API.
std::span<const Command> client_commands();

/// Exit codes, which are those of Consul's tool.
inline constexpr int exit_ok = 0;
inline constexpr int exit_failed = 1;
inline constexpr int exit_nothing_matched = 2;
inline constexpr int exit_usage = 127;

/// Finds and runs the command that `arguments` (without the program's name) begin with. A missing
/// or unknown command prints the overview and returns 127; -h prints it and returns 0; -v is
/// `version`.
int dispatch(std::span<const Command> commands, std::string_view program, Terminal& terminal,
             const Arguments& arguments);

}  // namespace conclave::cli
