#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <memory>

#include "api/rest/names.h"
#include "base/core/text.h"
#include "base/run/condition.h"
#include "base/run/file.h"
#include "base/run/sleep.h"
#include "cli/commands/child_command.h"
#include "cli/commands/command.h"
#include "cli/commands/locks/lock_claim.h"
#include "cli/commands/locks/lock_run.h"
#include "cli/commands/locks/lock_session.h"

namespace conclave::cli {
namespace {

constexpr Nanos wait_at_once_max = std::chrono::seconds(15);
/// Between attempts while a lock-delay is in force, as api.DefaultLockRetryTime.
constexpr Nanos delayed_retry_interval = std::chrono::seconds(5);
constexpr Nanos monitor_retry_interval = std::chrono::seconds(1);
constexpr Nanos forever = std::chrono::hours(24 * 365);

/// One run of the command, from creating the session to destroying it. Its tasks record what
/// happened in the members below and wake run().
class LockRun {
 public:
  LockRun(Loop& loop, Terminal& terminal, const AgentClient& client, const LockOptions& options)
      : loop_(loop),
        terminal_(terminal),
        options_(options),
        agent_(loop, terminal, client),
        session_(loop, agent_, clock_),
        claim_(make_claim(agent_, options.prefix, options.holders_max)),
        changed_(loop),
        child_(loop, changed_),
        signals_(loop.context()) {
    for (const int number : {SIGINT, SIGTERM}) signals_.add(number);
    add_signals(signals_, forwarded_signals);
  }

  Task<void> run(int* exit_code) {
    loop_.spawn("signals", take_signals());
    *exit_code = co_await guard();
    loop_.stop();
  }

 private:
  enum class Acquisition : std::uint8_t { under_way, held, failed };

  Task<int> guard() {
    const bool held = co_await acquire();
    if (!held) co_return exit_failed;
    int child_code = exit_ok;
    if (stopping_) {
      complain("Shutdown triggered during lock acquisition");
    } else {
      child_code = co_await supervise();
    }
    const auto released = co_await claim_->release();
    const auto destroyed = co_await session_.destroy();
    if (!released || !destroyed) {
      const Error& error = released ? destroyed.error() : released.error();
      complain("Lock release failed: " + error.message);
      co_return exit_failed;
    }
    const auto cleaned = co_await claim_->clean_up();
    if (!cleaned) {
      complain("Lock cleanup failed: " + cleaned.error().message);
      co_return exit_failed;
    }
    tell(*cleaned == CleanUp::done ? "Cleanup succeeded" : "Cleanup aborted, lock in use");
    co_return options_.child_exit_code ? child_code : exit_ok;
  }

  /// True if the lock is held. Otherwise the error was printed and the session destroyed.
  Task<bool> acquire() {
    tell(fmt::format("Setting up {} at path: {}", options_.holders_max == 1 ? "lock" : "semaphore",
                     claim_->key()));
    const Nanos began = clock_.boot_now();
    const auto created = co_await session_.create(options_.name, claim_->behavior());
    if (!created) {
      complain("Lock acquisition failed: failed to create session: " + created.error().message);
      co_return false;
    }
    loop_.spawn("renew", renew());
    tell("Attempting lock acquisition");
    loop_.spawn("acquire", try_until_held());
    while (acquisition_ == Acquisition::under_way && !stopping_ && !lost_) {
      // There is at least one attempt, however short the timeout.
      const bool limited = options_.timeout > Nanos{0} && attempts_ > 0;
      const Nanos left = limited ? began + options_.timeout - clock_.boot_now() : forever;
      if (left <= Nanos{0}) break;
      co_await changed_.wait_for(left);
    }
    if (acquisition_ == Acquisition::held) co_return true;
    if (lost_) failure_ = lost_because_;
    complain(failure_.empty() ? "Shutdown triggered or timeout during lock acquisition"
                              : "Lock acquisition failed: " + failure_);
    // A request still on its way cannot acquire the lock for a destroyed session.
    co_await session_.destroy();
    co_return false;
  }

  Task<void> try_until_held() {
    auto prepared = co_await claim_->prepare(session_.id());
    if (!prepared) co_return give_up(prepared.error());
    std::uint64_t index = 0;
    while (!stopping_ && !lost_) {
      const Nanos wait = options_.timeout > Nanos{0} ? std::min(options_.timeout, wait_at_once_max)
                                                     : wait_at_once_max;
      const auto attempt = co_await claim_->attempt(index, wait);
      if (!attempt) co_return give_up(attempt.error());
      ++attempts_;
      index = attempt->kind == Attempt::Kind::taken ? attempt->index : 0;
      if (attempt->kind == Attempt::Kind::held) acquisition_ = Acquisition::held;
      changed_.notify_all();
      if (acquisition_ == Acquisition::held) co_return;
      if (attempt->kind == Attempt::Kind::delayed) {
        co_await sleep_for(loop_, delayed_retry_interval);
      }
    }
  }

  void give_up(const Error& error) {
    failure_ = error.message;
    acquisition_ = Acquisition::failed;
    changed_.notify_all();
  }

  /// Runs the command and returns the exit code for -child-exit-code.
  Task<int> supervise() {
    tell("Starting handler");
    const auto started = child_.start(locked_process(options_, claim_->fence(), terminal_));
    if (!started) {
      complain("Error starting handler: " + started.error().message);
      co_return exit_nothing_matched;
    }
    loop_.spawn("monitor", monitor());
    while (child_.runs() && !stopping_ && !lost_) co_await changed_.wait_for(forever);
    if (child_.runs()) {
      tell(stopping_ ? "Shutdown triggered, killing child"
                     : "Lock lost, killing child: " + lost_because_);
      co_await end_child();
    } else {
      tell("Child terminated, releasing lock");
    }
    const std::string end = describe_end(child_.result());
    if (end.empty()) co_return exit_ok;
    complain("Error running handler: " + end);
    co_return exit_nothing_matched;
  }

  Task<void> end_child() {
    tell(fmt::format("Terminating child pid {}", child_.pid()));
    const bool was_in_time = co_await child_.end(child_grace);
    if (!was_in_time) {
      tell(fmt::format("Child did not exit after grace period of {}, killing it",
                       format_duration(child_grace)));
    }
    tell("Child terminated");
  }

  Task<void> renew() {
    std::string why = co_await session_.keep();
    lose(std::move(why));
  }

  /// Returns when the lock is lost. Short failures of the servers are retried.
  Task<void> monitor() {
    std::uint64_t index = 0;
    std::uint64_t retries = options_.monitor_retries;
    while (!lost_) {
      const auto held = co_await claim_->still_held(&index, wait_at_once_max);
      if (held && !*held) co_return lose("another client released or deleted it");
      if (held) {
        retries = options_.monitor_retries;
        continue;
      }
      if (retries == 0 || !is_transient(held.error())) co_return lose(held.error().message);
      --retries;
      index = 0;
      co_await sleep_for(loop_, monitor_retry_interval);
    }
  }

  void lose(std::string why) {
    if (lost_) return;
    lost_ = true;
    lost_because_ = std::move(why);
    changed_.notify_all();
  }

  Task<void> take_signals() {
    for (;;) {
      const auto [error, number] = co_await signals_.async_wait(as_result);
      if (error) co_return;
      if (number == SIGINT || number == SIGTERM) {
        stopping_ = true;
        changed_.notify_all();
      } else if (child_.runs()) {
        child_.send_signal(number);
      } else {
        // There is no command to pass it on to, so it ends this program.
        stopping_ = true;
        changed_.notify_all();
      }
    }
  }

  void tell(std::string_view sentence) {
    if (options_.verbose) terminal_.out << sentence << std::endl;
  }
  void complain(std::string_view sentence) { terminal_.err << sentence << std::endl; }

  Loop& loop_;
  Terminal& terminal_;
  const LockOptions& options_;
  const Clock& clock_ = system_clock();
  AgentTasks agent_;
  LockSession session_;
  std::unique_ptr<Claim> claim_;
  Condition changed_;
  ChildCommand child_;
  boost::asio::signal_set signals_;
  Acquisition acquisition_ = Acquisition::under_way;
  std::string failure_;
  std::string lost_because_;
  std::uint64_t attempts_ = 0;
  bool stopping_ = false;
  bool lost_ = false;
};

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
  const auto retries = parse_u64(flags.value("monitor-retry").value_or("3"));
  if (!retries) return refuse("-monitor-retry must be a number, 0 or greater");
  options.monitor_retries = *retries;
  const auto& words = flags.positionals();
  if (words.size() < 2) return refuse("Key prefix and child command must be specified");
  options.prefix = words.front();
  if (options.prefix.starts_with('/')) options.prefix.erase(0, 1);
  CONCLAVE_TRY_ASSIGN(options.command, read_command_line(flags, terminal));
  const auto older = flags.value("try");
  CONCLAVE_TRY_ASSIGN(options.timeout,
                      parse_duration(flags.value("timeout").value_or(older.value_or("0s"))));
  if (options.timeout < Nanos{0}) return refuse("Timeout must be positive");
  options.name = flags.text("name");
  if (options.name.empty() && !flags.is_on("fair")) {
    const auto command = words.begin() + (options.command.is_literal ? 2 : 1);
    options.name = fmt::format("Consul lock for '{}' at '{}'", fmt::join(command, words.end(), " "),
                               options.prefix);
  }
  options.pass_stdin = flags.is_on("pass-stdin");
  options.verbose = flags.is_on("verbose");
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

int run_under_lock(Terminal& terminal, const AgentClient& client, const LockOptions& options) {
  const auto node = client.node_name_if_allowed();
  if (!node) return complain(terminal, "Error querying Consul agent: " + node.error().message);
  int exit_code = exit_failed;
  Loop loop("lock");
  LockRun run(loop, terminal, client, options);
  loop.spawn("lock", run.run(&exit_code));
  loop.run();
  return exit_code;
}

Result<int> run_lock(const Invocation& call) {
  const bool is_fair = call.flags.is_on("fair");
  auto options = read_options(call.flags, call.terminal);
  if (!options)
    return complain(call.terminal, options.error().message, is_fair ? exit_not_run : exit_failed);
  return (is_fair ? run_under_fair_lock : run_under_lock)(call.terminal, call.client(), *options);
}

const DeclaredCommand lock_command({
    .name = "lock",
    .summary = "Run a command while holding a lock",
    .synopsis = "[flags] PREFIX -- COMMAND [ARGUMENT...]\n"
                "       conclave lock [flags] PREFIX SHELL_COMMAND...",
    .help = R"(
  Runs COMMAND while holding the lock below PREFIX, so that only one such command runs at a time in
  the whole cluster (or up to N of them, with -n=N). It waits for the lock, runs the command with
  CONSUL_LOCK_HELD=true in its environment, and releases the lock when the command exits. If the
  lock is lost first, because the cluster cannot be reached or the session was destroyed, the
  command gets SIGTERM, and SIGKILL after 5 seconds, so that it does not run beside the next holder.
  SIGINT and SIGTERM to this program end the command in the same way.

  The arguments after -- are executed directly. Without --, they are joined and passed to a
  shell.

  The command also gets CONCLAVE_LOCK_FENCE (not with -n), a number that grows with every new
  holder. Pass it to the resource that the lock protects, and have the resource refuse numbers
  smaller than one it has seen. Then a holder that was suspended while it lost the lock does no
  harm.

      $ conclave lock backup/shop -- pg_dump -f /backup/shop shop
      $ conclave lock -timeout=10s -child-exit-code migrate -- ./migrate.sh
      $ conclave lock -n=3 builders -- make -j4

  With -fair, waiting programs get the lock in the order in which they asked, the next one at once
  when it is released. Fair locks are separate from locks taken without -fair: the two kinds do not
  exclude each other. The exit code is then that of the command; 124 if another client has the lock;
  125 if the cluster is unavailable, the lock was lost, or anything else went wrong; 126 or 127 if
  the command cannot be started. Such a lock has no session: it lasts for -ttl, and is renewed. The
  command is also ended if this program is killed or suspended. CONCLAVE_LOCK is the name of the
  lock.

      $ conclave lock -fair -timeout=1m deploy/shop -- ./deploy.sh
      $ conclave lock -fair -no-wait -with=db/shop backup -- ./backup.sh
      $ conclave lock -fair -text="$(hostname):8080" leaders/shop -- ./serve)",
    .flags =
        {{"n", false, "maximum number of holders; more than 1 makes it a semaphore [1]"},
         {"name", false,
          "session name, or holder name with -fair [command and prefix; with -fair, the node]"},
         {"timeout", false,
          "give up if the lock is not acquired within this time, e.g. 10s [0s: never]"},
         {"try", false, "deprecated alias of -timeout"},
         {"monitor-retry", false,
          "without -fair: retries, 1s apart, before an unreachable lock counts as lost [3]"},
         {"child-exit-code", true, "exit with 2 if the command fails"},
         {"fair", true, "wait in FIFO order, and exit with the command's exit code"},
         {"text", false, "with -fair: value to publish while holding the lock, such as an address"},
         {"label", false, "with -fair: the holder's name in errors and lists"},
         {"no-wait", true, "with -fair: give up at once if the lock is taken"},
         {"shared", true, "with -fair: share the lock with other holders that use -shared"},
         {"with", false, "with -fair: another lock to take at the same time; can be repeated"},
         {"ttl", false,
          "with -fair: if this host fails, the lock is released after this time [20s]"},
         conflict_exit_flag,
         {"shell", true, "run the command with $SHELL or /bin/sh, unless it follows -- [true]"},
         {"pass-stdin", true, "pass standard input to a command that is given without --"},
         {"verbose", true, "print each step"}},
    .arguments = any_arguments,
    .failure_code = lock_failure_code,
    .run = run_lock,
});

}  // namespace

ProcessOptions locked_process(const LockOptions& options, const std::string& fence,
                              const Terminal& terminal) {
  terminal.out.flush();
  ProcessOptions process;
  process.argv = options.command.argv;
  process.environment = {"CONSUL_LOCK_HELD=true"};
  if (!fence.empty()) process.environment.push_back("CONCLAVE_LOCK_FENCE=" + fence);
  process.capture_output = false;
  process.descriptors = options.command.descriptors;
  if (options.command.is_literal) {
    process.input = std::nullopt;
  } else if (options.pass_stdin) {
    process.input = std::nullopt;
    // Only the foreground process group may read from our terminal, if we have one.
    process.own_group = !open_file("/dev/tty", O_RDONLY);
  }
  return process;
}

}  // namespace conclave::cli
