#include <algorithm>

#include "api/rest/names.h"
#include "base/core/text.h"
#include "cli/commands/command.h"
#include "cli/commands/locks/lock_run.h"
#include "cli/commands/locks/wrapper_usage.h"

namespace conclave::cli {
namespace {

constexpr const char* fair_flags[] = {
    "text", "label", "with", "shared", "no-wait", "ttl", "conflict-exit-code"};

Result<void> read_fair_options(const ParsedFlags& flags, LockOptions& options) {
  CONCLAVE_TRY_ASSIGN(options.prefix, api::parse_name(options.prefix, api::NameOf::lock));
  CONCLAVE_TRY_ASSIGN(options.ttl, read_lease_time(flags));
  CONCLAVE_TRY_ASSIGN(options.conflict_exit_code, read_conflict_exit_code(flags));
  options.text = flags.text("text");
  options.label = flags.text("label");
  options.with = flags.all("with");
  options.is_shared = flags.is_on("shared");
  options.waits = !flags.is_on("no-wait");
  if (options.is_shared && flags.value("n")) return refuse("-shared and -n are mutually exclusive");
  if (!options.waits && options.timeout > Nanos{})
    return refuse("-no-wait and -timeout are mutually exclusive");
  return {};
}

Result<LockOptions> read_options(const ParsedFlags& flags, const Terminal& terminal) {
  LockOptions options;
  options.holders_max = parse_u64(flags.value("n").value_or("1")).value_or(0);
  if (options.holders_max == 0) return refuse("Lock holder limit must be positive");
  if (const auto retries = flags.value("monitor-retry")) {
    options.monitor_retries = parse_u64(*retries);
    if (!options.monitor_retries) return refuse("-monitor-retry must be a number, 0 or greater");
  }
  const auto& words = flags.positionals();
  if (words.size() < 2) return refuse("Key prefix and child command must be specified");
  options.prefix = words.front();
  if (options.prefix.starts_with('/')) options.prefix.erase(0, 1);
  CONCLAVE_TRY_ASSIGN(options.run, read_run_options(flags, terminal));
  const auto older = flags.value("try");
  CONCLAVE_TRY_ASSIGN(options.timeout,
                      parse_duration(flags.value("timeout").value_or(older.value_or("0s"))));
  if (options.timeout < Nanos{0}) return refuse("Timeout must be positive");
  options.name = flags.text("name");
  options.run.drops_input = !options.run.command.is_literal && !flags.is_on("pass-stdin");
  options.run.prints_steps = flags.is_on("verbose");
  // The form that Consul's tool has too returns when the command itself has exited.
  if (!flags.is_on("fair") && !options.run.command.is_literal)
    options.run.awaits_background = false;
  options.child_exit_code = flags.is_on("child-exit-code");
  if (flags.is_on("fair")) CONCLAVE_TRY(read_fair_options(flags, options));
  for (const std::string name : fair_flags) {
    if (!flags.is_on("fair") && !flags.text(name).empty())
      return refuse("-" + name + " needs -fair");
  }
  return options;
}

/// Looks for the word -fair, because the flags may be too wrong to parse.
int lock_failure_code(const Arguments& command_line) {
  return std::ranges::count(command_line, "-fair") > 0 ? exit_not_run : exit_failed;
}

Result<int> run_lock(const Invocation& call) {
  const bool is_fair = call.flags.is_on("fair");
  auto options = read_options(call.flags, call.terminal);
  if (!options)
    return complain(call.terminal, options.error().message, is_fair ? exit_not_run : exit_failed);
  return (is_fair ? run_under_fair_lock : run_under_plain_lock)(call.terminal, call.client(),
                                                                *options);
}

const DeclaredCommand lock_command(named_wrapper({
    .name = "lock",
    .summary = "Run a command while holding a lock",
    .synopsis = "-fair [flags] NAME -- COMMAND [ARGUMENT...]",
    .help = R"(
      $ conclave lock -fair web/deploy -- ./deploy.sh
      $ conclave lock -fair -timeout=1m web/backup -- pg_dump -f web.sql web

  Like flock, for the whole cluster: waits for the lock NAME, and holds it until COMMAND and its
  background processes have ended. If the lock is lost, they are stopped. COMMAND gets CONCLAVE_LOCK
  and the fencing token CONCLAVE_LOCK_FENCE. "conclave locks" lists and releases locks.

  The exit code is that of the command; 124 if another client has the lock; 125 if the lock was lost
  or anything else went wrong; 126 or 127 if the command cannot be started.

  Without -fair, this takes Consul's session lock, which does not exclude a fair lock, and exits
  with 0 even if the command fails. Without --, a shell runs the joined arguments.)",
    .flags =
        {{"fair", true, "wait in FIFO order, and exit with the command's exit code"},
         {"n", false, "maximum number of holders; more than 1 makes it a semaphore [1]"},
         {"name", false, "session name, or holder name with -fair [user, host, PID and program]"},
         {"timeout", false,
          "give up if the lock is not acquired within this time, e.g. 10s [0s: never]"},
         {"try", false, "deprecated alias of -timeout"},
         {"monitor-retry", false,
          "without -fair: retries, 1s apart, before an unreachable lock is lost [as long as it "
          "lasts]"},
         {"child-exit-code", true, "without -fair: exit with 2 if the command fails"},
         {"text", false, "with -fair: value to publish while holding the lock, such as an address"},
         {"label", false,
          "with -fair: the holder's name in errors and lists [user, host, PID, program]"},
         {"no-wait", true, "with -fair: give up at once if the lock is taken"},
         {"shared", true, "with -fair: share the lock with other holders that use -shared"},
         {"with", false, "with -fair: another lock to take at the same time; can be repeated"},
         {"ttl", false,
          "with -fair: if this host fails, the lock is released after this time [20s]"},
         conflict_exit_flag,
         grace_flag,
         ignore_background_flag,
         {"shell", true, "run the command with $SHELL or /bin/sh, unless it follows -- [true]"},
         {"pass-stdin", true, "pass standard input to a command that is given without --"},
         {"verbose", true, "print each step"}},
    .arguments = any_arguments,
    .failure_code = lock_failure_code,
    .run = run_lock,
}));

}  // namespace

ProcessOptions locked_process(const LockOptions& options, const std::string& fence) {
  ProcessOptions process;
  process.environment = {"CONSUL_LOCK_HELD=true"};
  if (!fence.empty()) process.environment.push_back("CONCLAVE_LOCK_FENCE=" + fence);
  if (!options.run.drops_input) process.input = std::nullopt;
  return process;
}

}  // namespace conclave::cli
