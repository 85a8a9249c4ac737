// `conclave once`: runs a command on one host, once per period. See daemon/state/locks/once.h for
// the rules.

#include "api/model/once.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

#include "api/model/lock.h"
#include "api/rest/names.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/utc.h"
#include "base/run/random.h"
#include "base/run/sleep.h"
#include "cli/commands/columns.h"
#include "cli/commands/command.h"
#include "cli/commands/locks/lock_run.h"

namespace conclave::cli {
namespace {

constexpr Nanos once_pause = std::chrono::milliseconds(500);
/// How long to keep retrying while the cluster is unavailable.
constexpr Nanos outage_max = std::chrono::minutes(1);

struct OnceOptions {
  LockOptions lock;  ///< `lock.label` is the host name.
  Nanos per{};
  Nanos offset{};
  bool retries = false;
};

std::uint64_t in_ms(Nanos time) {
  return static_cast<std::uint64_t>(std::chrono::floor<std::chrono::milliseconds>(time).count());
}

class OnceRun {
 public:
  OnceRun(Loop& loop, Terminal& terminal, const AgentClient& client, const OnceOptions& options,
          Nanos started)
      : loop_(loop),
        terminal_(terminal),
        options_(options),
        name_(escape_path(options.lock.prefix)),
        period_(std::chrono::milliseconds(
            api::period_at(in_ms(started), in_ms(options.per), in_ms(options.offset)))),
        timeout_at_(options.lock.timeout > Nanos{} ? started + options.lock.timeout : Nanos::max()),
        agent_(loop, terminal, client),
        command_(loop, agent_, forwarded_signals, options.lock.command) {}

  Task<void> run(int* exit_code) {
    auto lease = co_await acquire_run();
    if (lease) {
      *exit_code = co_await hold(std::move(*lease));
    } else {
      const bool has_other_run = lease.error().code == ErrorCode::exists;
      if (!has_other_run || options_.lock.verbose)
        terminal_.err << lease.error().message << std::endl;
      const bool has_answer = has_other_run || lease.error().code == ErrorCode::conflict;
      *exit_code = has_answer ? options_.lock.conflict_exit_code : exit_not_run;
    }
    loop_.stop();
  }

 private:
  Nanos time_left() const {
    return std::min(timeout_at_, period_ + options_.per) - clock_.wall_now();
  }

  /// Starts this period's run. Fails with ErrorCode::exists if the period already has a run, and
  /// with ErrorCode::conflict if there is no run yet but the job's lock never became free.
  Task<Result<Lease>> acquire_run() {
    using namespace api::run_states;
    for (;;) {
      const Nanos asked_at = clock_.boot_now();
      CONCLAVE_CO_TRY_ASSIGN(const auto answer, co_await request_run());
      const std::string text(trim_spaces(answer.body));
      if (answer.status == 200) {
        co_return Lease{
            "/v1/lock/" + name_ + "/renew", {{"fence", text}}, options_.lock.ttl, asked_at};
      }
      const std::string_view state = answer.header("x-conclave-run");
      if (state.empty()) co_return fail(ErrorCode::failed, unexpected_response(answer).message);
      if (state == busy || (state == running && options_.retries)) {
        co_await await_free_lock();
        if (time_left() > Nanos{}) continue;
      }
      co_return fail(state == busy ? ErrorCode::conflict : ErrorCode::exists, printable(text));
    }
  }

  /// Retries use one request ID, so that a run whose response was lost is not mistaken for another
  /// host's.
  Task<Result<api::ClientResponse>> request_run() {
    const std::string id = random_uuid();
    const Nanos give_up = std::min(timeout_at_, clock_.wall_now() + outage_max);
    for (;;) {
      const Nanos last_moment = period_ + options_.per - std::chrono::milliseconds(1);
      AgentTasks::Query query = {
          {"per", wait_text(options_.per)},
          {"offset", format_duration(options_.offset)},
          {"now", format_utc(std::clamp(clock_.wall_now(), period_, last_moment))},
          {"host", options_.lock.label},
          {"ttl", format_duration(options_.lock.ttl)},
          {"retry", options_.retries ? "true" : "false"}};
      auto answer = co_await agent_.put_once("/v1/once/" + name_, std::move(query), id);
      if (answer || !is_transient(answer.error()) || clock_.wall_now() >= give_up) co_return answer;
      co_await sleep_for(loop_, once_pause);
    }
  }

  /// Waits until the lock is free or time runs out. Also returns if the query fails.
  Task<void> await_free_lock() {
    for (std::uint64_t index = 0; time_left() > Nanos{};) {
      const auto found = co_await agent_.get_newer("/v1/lock/" + name_, {}, index,
                                                   std::min<Nanos>(time_left(), outage_max));
      const auto lock = decode_answer<api::LockInfo>(found ? found->body : "");
      if (!lock || (lock->holders.empty() && index == 0)) co_await sleep_for(loop_, once_pause / 5);
      if (!lock || lock->holders.empty()) co_return;
      index = found->index;
    }
  }

  Task<int> hold(Lease lease) {
    using End = LeasedCommand::End;
    AgentTasks::Query report = lease.name;
    const std::string fence = lease.name.front().value;
    loop_.spawn("monitor", watch_lock(&loop_, &agent_, &command_, "/v1/lock/" + name_,
                                      parse_u64(fence).value_or(0), ""));
    ProcessOptions process = locked_process(options_.lock, fence, terminal_);
    process.environment.push_back("CONCLAVE_LOCK=" + options_.lock.prefix);
    process.environment.push_back("CONCLAVE_PERIOD=" + format_utc(period_));
    const auto end = co_await command_.run(std::move(process), std::move(lease));
    if (end == End::lost) {
      terminal_.err << "Lock lost: " << command_.lost_because() << std::endl;
      co_await command_.give_up("/v1/lock/" + name_, std::move(report));
      co_return exit_not_run;
    }
    int code = exit_not_run;
    if (!end) {
      terminal_.err << "Error starting the command: " << end.error().message << std::endl;
      code = options_.lock.command.exit_code_for(end.error());
    } else if (command_.result()) {
      code = command_.result()->exit_code;
    }
    // A command stopped by a signal may exit with 0 without finishing its work.
    if (end == End::stopped && code == 0) code = 128 + SIGTERM;
    report.push_back({"exit", std::to_string(code)});
    const auto reported =
        co_await command_.finish("PUT", "/v1/once/" + name_ + "/end", std::move(report));
    if (!reported)
      terminal_.err << "The run is considered lost: " << reported.error().message << std::endl;
    co_return code;
  }

  Loop& loop_;
  Terminal& terminal_;
  const OnceOptions& options_;
  const Clock& clock_ = system_clock();
  const std::string name_;  ///< Job name, escaped for URL paths.
  const Nanos period_;      ///< Start of the period. This and timeout_at_ are Unix times.
  const Nanos timeout_at_;
  AgentTasks agent_;
  LeasedCommand command_;
};

Result<OnceOptions> read_once_options(const ParsedFlags& flags, const Terminal& terminal) {
  OnceOptions options;
  LockOptions& lock = options.lock;
  if (flags.positionals().empty()) return refuse("NAME and COMMAND must be specified");
  CONCLAVE_TRY_ASSIGN(lock.prefix, api::parse_name(flags.positionals().front(), api::NameOf::job));
  CONCLAVE_TRY_ASSIGN(lock.command, read_command_line(flags, terminal));
  if (!lock.command.is_literal) return refuse("Put -- between NAME and COMMAND");
  if (!flags.value("per")) return refuse("Missing -per: the length of a period, such as 24h");
  CONCLAVE_TRY_ASSIGN(options.per, parse_duration(*flags.value("per")));
  CONCLAVE_TRY_ASSIGN(options.offset, parse_duration(flags.value("offset").value_or("0s")));
  if (options.per < std::chrono::seconds(1) || options.per > std::chrono::days(366)) {
    return refuse("-per must be between 1s and 366d");
  }
  options.per = std::chrono::milliseconds(in_ms(options.per));
  options.offset = std::chrono::floor<std::chrono::milliseconds>(options.offset);
  if (options.offset < Nanos{} || in_ms(options.offset) >= in_ms(options.per)) {
    return refuse("-offset must be less than -per, and not negative");
  }
  CONCLAVE_TRY_ASSIGN(lock.timeout, parse_duration(flags.value("timeout").value_or("0s")));
  CONCLAVE_TRY_ASSIGN(lock.ttl, read_lease_time(flags));
  CONCLAVE_TRY_ASSIGN(lock.conflict_exit_code, read_conflict_exit_code(flags));
  lock.label = flags.text("label");
  lock.verbose = flags.is_on("verbose");
  options.retries = flags.is_on("retry");
  return options;
}

Result<int> run_once_job(Terminal& terminal, const AgentClient& client, const ParsedFlags& flags) {
  const Nanos started = system_clock().wall_now();
  CONCLAVE_TRY_ASSIGN(OnceOptions options, read_once_options(flags, terminal));
  int exit_code = exit_not_run;
  Loop loop("once");
  OnceRun run(loop, terminal, client, options, started);
  loop.spawn("once", run.run(&exit_code));
  loop.run();
  return exit_code;
}

/// Lists the last run of every job, or all runs of one job.
Result<int> list_runs(Terminal& terminal, const AgentClient& client, const std::string& name) {
  std::vector<api::OnceJob> jobs;
  if (name.empty()) {
    CONCLAVE_TRY_ASSIGN(jobs, client.get<std::vector<api::OnceJob>>("/v1/once"));
  } else {
    CONCLAVE_TRY_ASSIGN(const auto found, client.call("GET", "/v1/once/" + escape_path(name)));
    if (found.status == 404 && found.body.empty())
      return refuse("There is no job " + in_quotes(name));
    if (found.status != 200) return std::unexpected(unexpected_response(found));
    CONCLAVE_TRY_ASSIGN(jobs.emplace_back(), decode_answer<api::OnceJob>(found.body));
  }
  std::vector<std::vector<std::string>> rows = {
      {"Job", "Per", "Missed", "Period", "Host", "Began", "Duration", "State", "Exit"}};
  for (const api::OnceJob& job : jobs) {
    for (const api::OnceRun& run : job.runs) {
      rows.push_back({job.name, job.per, std::to_string(job.missed), run.period, run.host,
                      run.began, run.exit_code ? run.duration : "-", run.state,
                      run.exit_code ? std::to_string(*run.exit_code) : "-"});
    }
  }
  terminal.out << align_columns(std::move(rows));
  return exit_ok;
}

Result<int> manage_jobs(Terminal& terminal, const AgentClient& client, const ParsedFlags& flags) {
  const auto& words = flags.positionals();
  if (words.size() > 1) return refuse("Too many arguments");
  if (flags.is_on("list") && flags.is_on("forget"))
    return refuse("-list and -forget are mutually exclusive");
  if (words.empty() && flags.is_on("list")) return list_runs(terminal, client, "");
  CONCLAVE_TRY_ASSIGN(const auto name,
                      api::parse_name(words.empty() ? "" : words.front(), api::NameOf::job));
  if (flags.is_on("list")) return list_runs(terminal, client, name);
  CONCLAVE_TRY(client.expect_ok("DELETE", "/v1/once/" + escape_path(name)));
  terminal.out << "Removed job: " << printable(name) << "\n";
  return exit_ok;
}

Result<int> run_once(const Invocation& call) {
  const bool manages = call.flags.is_on("list") || call.flags.is_on("forget");
  if (!manages) return run_once_job(call.terminal, call.client(), call.flags);
  const Result<int> code = manage_jobs(call.terminal, call.client(), call.flags);
  return code ? *code : complain(call.terminal, code.error().message);
}

const DeclaredCommand once_command({
    .name = "once",
    .summary = "Run a command on one host, once per period",
    .synopsis = "-per PERIOD [flags] NAME -- COMMAND [ARGUMENT...]\n"
                "       conclave once -list [NAME]\n"
                "       conclave once -forget NAME",
    .help = R"(
  Put the same line into the crontab or timer of every host. The first host in each period runs
  COMMAND, and the others exit with 124. Periods are aligned to UTC, using the host's clock: with
  -per 24h they start at midnight. Runs never overlap: a new run waits for the previous one.

  If the command fails or its host dies, it is not run again in that period. With -retry, the other
  hosts wait for the outcome, and the next one runs the command if it failed.

  The exit code is that of the command; 124 if another host has the run; 125 if the cluster is
  unavailable, the lock was lost, or anything else went wrong; 126 or 127 if the command cannot be
  started. The command runs under the lock NAME, as with `conclave lock -fair`, and CONCLAVE_PERIOD
  in its environment is the start of the period.

      $ conclave once -per 24h backup/shop -- ./backup.sh
      $ conclave once -per 1h -retry reports -- ./report.sh --hourly
      $ conclave once -list backup/shop)",
    .flags = {{"per", false, "the length of a period, such as 5m, 24h or 7d"},
              {"offset", false,
               "shift the start of periods from UTC by this much; weeks start on Thursday [0s]"},
              {"retry", true, "take over if this period's run fails or its host dies"},
              {"timeout", false, "give up waiting after this time [0s: when the period ends]"},
              {"ttl", false,
               "if this host fails, its run is considered lost after this time [20s]"},
              {"label", false, "this host's name in the list of runs [the agent's node]"},
              conflict_exit_flag,
              {"verbose", true, "print why the command was not run"},
              {"list", true, "show the last run of each job, or the last runs of NAME"},
              {"forget", true,
               "delete job NAME and its runs, so it no longer counts missed periods"}},
    .arguments = any_arguments,
    .failure_code = child_not_run,
    .run = run_once,
});

}  // namespace
}  // namespace conclave::cli
