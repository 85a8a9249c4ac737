#include <algorithm>
#include <chrono>
#include <ostream>
#include <thread>

#include "api/model/lock.h"
#include "api/rest/names.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "cli/commands/commands.h"
#include "cli/commands/locks/lock_run.h"

namespace conclave::cli {
namespace {

constexpr std::string_view elect_usage =
    R"(Usage: conclave elect [flags] ELECTION [-- COMMAND [ARGUMENT...]]

  With COMMAND, joins the election and runs COMMAND while this host is the leader. There is only one
  leader at a time; when it fails, the longest-waiting candidate takes over. -value is published for
  the leader, such as its address. If leadership is lost, the command gets SIGTERM, and SIGKILL
  after 5 seconds. CONCLAVE_LOCK_FENCE in its environment is a fencing token that increases with
  every leader. The exit code is that of the command; 124 if this host was not elected in time; 125
  if leadership was lost or anything else went wrong.

  Without COMMAND, prints the leader's value, or exits with 2 if there is no leader. With -follow,
  an empty line means that the leader is gone and has no successor.

      $ conclave elect -value=10.0.0.7:8080 leaders/shop -- ./serve
      $ conclave elect leaders/shop
      $ conclave elect -follow leaders/shop | while read -r leader; do ./use "$leader"; done)";

constexpr Nanos leader_wait = std::chrono::minutes(5);
constexpr std::chrono::seconds leader_retry_interval{1};

struct LeaderSeen {
  std::uint64_t fence = 0;  ///< 0 if there is no leader.
  std::string value;
  std::uint64_t index = 0;
};

/// Reads the current leader. A nonzero `index` makes this a blocking query.
Result<LeaderSeen> read_leader(const AgentClient& client, const std::string& election,
                               std::uint64_t index) {
  std::vector<AgentClient::Query> query;
  if (index != 0) {
    query.push_back({"index", std::to_string(index)});
    query.push_back({"wait", format_duration(leader_wait)});
  }
  api::ClientRequest request =
      client.request("GET", "/v1/lock/" + escape_path(election), std::move(query));
  request.timeout = leader_wait + leader_wait / 16 + request_limit;
  CONCLAVE_TRY_ASSIGN(const api::ClientResponse response, client.send(request));
  if (response.status != 200) return std::unexpected(unexpected_response(response));
  CONCLAVE_TRY_ASSIGN(const auto info, decode_answer<api::LockInfo>(response.body));
  LeaderSeen seen;
  seen.index = parse_u64(response.header("x-consul-index")).value_or(0);
  if (!info.holders.empty() && !info.holders.front().revoked) {
    seen.fence = info.holders.front().fence;
    seen.value = printable(info.holders.front().text);
  }
  return seen;
}

/// Prints a line whenever the leader or its value changes, until the process is stopped.
int watch_leaders(Terminal& terminal, const AgentClient& client, const std::string& election) {
  LeaderSeen last;
  for (;;) {
    auto seen = read_leader(client, election, last.index);
    if (!seen) {
      terminal.err << seen.error().message << std::endl;
      std::this_thread::sleep_for(leader_retry_interval);
      last.index = 0;
      continue;
    }
    const bool has_changed = seen->fence != last.fence || seen->value != last.value;
    if (has_changed) terminal.out << seen->value << std::endl;
    if (!terminal.out) return exit_ok;
    last = std::move(*seen);
  }
}

Result<LockOptions> read_candidacy(const ParsedFlags& flags, const Terminal& terminal) {
  LockOptions options;
  CONCLAVE_TRY_ASSIGN(options.prefix,
                      api::parse_name(flags.positionals().front(), api::NameOf::lock));
  CONCLAVE_TRY_ASSIGN(options.command, read_command_line(flags, terminal));
  CONCLAVE_TRY_ASSIGN(const Nanos timeout, parse_duration(flags.value("timeout").value_or("0s")));
  options.timeout = std::max(timeout, Nanos{});
  options.text = flags.value("value").value_or("");
  options.pass_stdin = flags.is_on("pass-stdin");
  options.verbose = flags.is_on("verbose");
  return options;
}

}  // namespace

int run_elect(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, elect_usage,
      {{"value", false, "value to publish while leader, such as an address"},
       {"timeout", false, "give up if not elected within this time, e.g. 10s [0s: never]"},
       {"follow", true, "watch the election and print each leader's value"},
       {"shell", true, "run the command with $SHELL or /bin/sh, unless it follows -- [true]"},
       {"pass-stdin", true, "pass standard input to a command that is given without --"},
       {"verbose", true, "print each step"}},
      arguments);
  if (command.exit_code) return command.exit_code == exit_ok ? exit_ok : exit_not_run;
  const ParsedFlags& flags = *command.flags;
  const auto& words = flags.positionals();
  if (words.empty()) return complain(terminal, "Missing ELECTION argument");
  if (words.size() > 1) {
    const auto options = read_candidacy(flags, terminal);
    if (options) return run_under_fair_lock(terminal, *command.client, *options);
    terminal.err << options.error().message << "\n";
    return exit_not_run;
  }
  const std::string election = api::clean_name(words.front());
  if (flags.is_on("follow")) return watch_leaders(terminal, *command.client, election);
  const auto seen = read_leader(*command.client, election, 0);
  if (!seen) return complain(terminal, seen.error().message);
  if (seen->fence == 0) return exit_nothing_matched;
  terminal.out << seen->value << "\n";
  return exit_ok;
}

}  // namespace conclave::cli
