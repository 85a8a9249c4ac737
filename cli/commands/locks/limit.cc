#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <string>
#include <vector>

#include "api/rest/names.h"
#include "base/core/text.h"
#include "cli/commands/agent_tasks.h"
#include "cli/commands/child_command.h"
#include "cli/commands/command.h"

namespace conclave::cli {
namespace {

/// Returns the time that the token bucket needs to refill one token.
Result<Nanos> refill_time(const std::string& count, const std::string& period) {
  const auto number = parse_i64(count);
  if (!number || *number < 1) return refuse("-n takes a number, 1 or greater");
  CONCLAVE_TRY_ASSIGN(const Nanos time, parse_duration(period));
  return time / *number;
}

Task<void> run_limit_request(Loop* loop, Task<Result<api::ClientResponse>> request,
                             Result<api::ClientResponse>* answer) {
  *answer = co_await std::move(request);
  loop->stop();
}

Result<api::ClientResponse> await_admission(const Terminal& terminal, const AgentClient& client,
                                            const std::string& path, const AgentTasks::Query& query,
                                            Nanos wait) {
  Loop loop("limit");
  AgentTasks agent(loop, terminal, client);
  Result<api::ClientResponse> answer;
  loop.spawn("limit", run_limit_request(&loop, agent.put_and_wait(path, query, wait), &answer));
  loop.run();
  return answer;
}

Result<int> run_limit(const Invocation& call) {
  const ParsedFlags& flags = call.flags;
  CONCLAVE_TRY_ASSIGN(const auto name, api::parse_name(call.arguments.front(), api::NameOf::lock));
  CONCLAVE_TRY_ASSIGN(const auto line, read_command_line(flags, call.terminal));
  CONCLAVE_TRY_ASSIGN(const auto conflict_exit_code, read_conflict_exit_code(flags));
  CONCLAVE_TRY_ASSIGN(
      const auto timeout,
      parse_duration(flags.is_on("no-wait") ? "0s" : flags.value("timeout").value_or("24h")));
  // At least one attempt, however short the timeout.
  const Nanos wait = std::clamp<Nanos>(timeout, std::chrono::milliseconds(1), server_wait_max);

  const std::string count = flags.value("n").value_or("1");
  std::string time = flags.value("per").value_or("1s");
  const auto burst = flags.value("burst");
  if (burst) {
    CONCLAVE_TRY_ASSIGN(const auto refill, refill_time(count, time));
    time = std::to_string(refill.count()) + "ns";
  }

  const auto admission =
      await_admission(call.terminal, call.client(), "/v1/lock/" + escape_path(name),
                      {{"limit", burst.value_or(count)}, {burst ? "refill" : "ttl", time}}, wait);
  if (!admission && admission.error().code == ErrorCode::exists) {
    call.err << "not started: rate limit exceeded\n";
    return conflict_exit_code;
  }
  if (!admission) return std::unexpected(admission.error());
  if (admission->status != 200) return std::unexpected(unexpected_response(*admission));

  // exec() the command, so that its exit code and signals are those of this process.
  const std::vector<std::string>& argv = line.argv;
  std::vector<char*> pointers;
  for (const std::string& word : argv) pointers.push_back(const_cast<char*>(word.c_str()));
  pointers.push_back(nullptr);
  call.out.flush();
  std::signal(SIGPIPE, SIG_DFL);  // The command would inherit our SIG_IGN.
  ::execvp(pointers.front(), pointers.data());
  const int error = errno;
  call.err << "cannot run " << argv.front() << ": " << std::strerror(error) << "\n";
  return line.exit_code_for({error == ENOENT ? ErrorCode::not_found : ErrorCode::io, ""});
}

const DeclaredCommand limit_command({
    .name = "limit",
    .summary = "Run a command under a cluster-wide rate limit",
    .synopsis = "[flags] NAME -- COMMAND [ARGUMENT...]",
    .help = R"(
  Rate-limits COMMAND across the cluster: it starts as soon as fewer than -n commands with this NAME
  have started within the last -per. Waiters are served in order. The exit code is that of the
  command; 124 if it could not start in time; 125 if anything else went wrong.

  With -burst the limit is a token bucket: up to -burst commands may start at once after an idle
  period, then -n per -per, evenly spaced.

      $ conclave limit -n=5 mails -- ./send-mail ann@example.com
      $ conclave limit -n=100 -per=1h -timeout=1m api/geocoder -- ./look-up Berlin
      $ conclave limit -n=10 -burst=50 sms -- ./send-sms 555-0100)",
    .flags = {{"n", false, "number of starts allowed per period [1]"},
              {"per", false, "length of the period, at least 1s [1s]"},
              {"burst", false, "token bucket size: number of starts allowed at once"},
              {"timeout", false, "give up if the command cannot start within this time [24h]"},
              {"no-wait", true, "give up at once if the command cannot start, like -timeout=0"},
              conflict_exit_flag,
              {"shell", true,
               "run the command with $SHELL or /bin/sh, unless it follows -- [true]"}},
    .arguments = {2, any_number, "NAME and COMMAND must be specified"},
    .failure_code = child_not_run,
    .run = run_limit,
});

}  // namespace
}  // namespace conclave::cli
