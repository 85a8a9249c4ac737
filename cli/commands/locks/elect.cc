#include <algorithm>
#include <chrono>
#include <thread>

#include "api/model/lock.h"
#include "api/query/blocking_query.h"
#include "api/rest/names.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "cli/commands/command.h"
#include "cli/commands/locks/lock_run.h"
#include "cli/commands/locks/wrapper_usage.h"

namespace conclave::cli {
namespace {

constexpr Nanos leader_wait = std::chrono::minutes(5);
constexpr api::QueryPolicy leader_policy{.retry = {std::chrono::seconds(1)}};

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
  const AgentClient patient = client.with_timeout(leader_wait + leader_wait / 16 + request_limit);
  CONCLAVE_TRY_ASSIGN(
      const auto response,
      patient.call_ok("GET", "/v1/lock/" + escape_path(election), std::move(query)));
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
  for (api::BlockingQuery query{leader_policy}; terminal.out;) {
    const Result<LeaderSeen> seen = read_leader(client, election, query.index);
    if (seen) {
      const bool has_changed = seen->fence != last.fence || seen->value != last.value;
      if (has_changed) terminal.out << seen->value << std::endl;
      last = *seen;
    } else {
      terminal.err << seen.error().message << std::endl;
    }
    std::this_thread::sleep_for(query.advance(seen ? api::QueryOutcome::result(seen->index)
                                                   : api::QueryOutcome::failure()));
  }
  return exit_ok;
}

Result<LockOptions> read_candidacy(const ParsedFlags& flags, const Terminal& terminal) {
  LockOptions options;
  CONCLAVE_TRY_ASSIGN(options.prefix,
                      api::parse_name(flags.positionals().front(), api::NameOf::lock));
  CONCLAVE_TRY_ASSIGN(options.run, read_run_options(flags, terminal));
  CONCLAVE_TRY_ASSIGN(const Nanos timeout, parse_duration(flags.value("timeout").value_or("0s")));
  options.timeout = std::max(timeout, Nanos{});
  options.text = flags.text("value");
  options.run.drops_input = !options.run.command.is_literal && !flags.is_on("pass-stdin");
  options.run.prints_steps = flags.is_on("verbose");
  return options;
}

Result<int> run_elect(const Invocation& call) {
  if (call.arguments.empty()) return complain(call.terminal, "Missing ELECTION argument");
  if (call.arguments.size() > 1) {
    CONCLAVE_TRY_ASSIGN(const auto options, read_candidacy(call.flags, call.terminal));
    return run_under_fair_lock(call.terminal, call.client(), options);
  }
  const std::string election = api::clean_name(call.arguments.front());
  if (call.flags.is_on("follow")) return watch_leaders(call.terminal, call.client(), election);
  const auto seen = read_leader(call.client(), election, 0);
  if (!seen) return complain(call.terminal, seen.error().message);
  if (seen->fence == 0) return exit_nothing_matched;
  call.out << seen->value << "\n";
  return exit_ok;
}

const DeclaredCommand elect_command(named_wrapper({
    .name = "elect",
    .summary = "Run a command on the elected leader, or show the leader",
    .synopsis = "[flags] ELECTION [-- COMMAND [ARGUMENT...]]",
    .help = R"(
      $ conclave elect -value=10.0.0.7:8080 leaders/shop -- ./serve
      $ conclave elect leaders/shop
      $ conclave elect -follow leaders/shop | while read -r leader; do ./use "$leader"; done

  With COMMAND, joins the election and runs COMMAND while this host is the leader. There is only one
  leader at a time; when it fails, the longest-waiting candidate takes over. -value is published for
  the leader, such as its address. If leadership is lost, the command gets SIGTERM, and SIGKILL
  within 5 seconds. CONCLAVE_LOCK_FENCE in its environment is a fencing token that increases with
  every leader. The exit code is that of the command; 124 if this host was not elected in time; 125
  if leadership was lost or anything else went wrong.

  Without COMMAND, prints the leader's value, or exits with 2 if there is no leader. With -follow,
  an empty line means that the leader is gone and has no successor.)",
    .flags = {{"value", false, "value to publish while leader, such as an address"},
              {"timeout", false, "give up if not elected within this time, e.g. 10s [0s: never]"},
              grace_flag,
              {"follow", true, "watch the election and print each leader's value"},
              {"shell", true,
               "run the command with $SHELL or /bin/sh, unless it follows -- [true]"},
              {"pass-stdin", true, "pass standard input to a command that is given without --"},
              {"verbose", true, "print each step"}},
    .arguments = any_arguments,
    .failure_code = child_not_run,
    .run = run_elect,
}));

}  // namespace
}  // namespace conclave::cli
