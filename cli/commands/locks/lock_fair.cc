// `lock -fair` and `elect`: run a command under a fair lock. The lock has its own TTL instead of a
// session, because a session ends when its agent stops, and the next holder would then start while
// the command is still running.

#include <algorithm>
#include <chrono>
#include <ostream>
#include <utility>

#include "api/model/lock.h"
#include "base/core/text.h"
#include "base/run/random.h"
#include "base/run/sleep.h"
#include "cli/commands/locks/leased_command.h"
#include "cli/commands/locks/lock_run.h"

namespace conclave::cli {
namespace {

/// Retry interval. After a server failure, a waiter keeps its queue position for longer than this.
constexpr Nanos lock_retry_interval = std::chrono::seconds(1);
/// Extra time after -timeout for the server's final response to arrive.
constexpr Nanos final_response_time = std::chrono::seconds(5);
constexpr Nanos watch_time = std::chrono::minutes(5);

class FairRun {
 public:
  FairRun(Loop& loop, Terminal& terminal, const AgentClient& client, const LockOptions& options,
          const std::string& node)
      : loop_(loop),
        terminal_(terminal),
        options_(options),
        path_("/v1/lock/" + escape_path(options.prefix)),
        owner_((options.name.empty() ? node : options.name) + " " + random_uuid()),
        agent_(loop, terminal, client),
        command_(loop, agent_, forwarded_signals, options.command) {}

  Task<void> run(int* exit_code) {
    print_verbose("Attempting lock acquisition");
    auto lease = co_await acquire();
    if (lease) {
      *exit_code = co_await hold(std::move(*lease));
    } else {
      complain("Lock acquisition failed: " + lease.error().message);
      *exit_code =
          lease.error().code == ErrorCode::exists ? options_.conflict_exit_code : exit_not_run;
    }
    loop_.stop();
  }

 private:
  /// Fails with ErrorCode::exists if -timeout has passed and another client holds the lock. A retry
  /// after a server failure uses the same owner, so it keeps its position in the queue.
  Task<Result<Lease>> acquire() {
    const Nanos began = clock_.boot_now();
    const auto time_left = [&] {
      if (!options_.waits) return Nanos{};
      return options_.timeout > Nanos{} ? options_.timeout - (clock_.boot_now() - began)
                                        : server_wait_max;
    };
    for (;;) {
      const Nanos asked_at = clock_.boot_now();
      const Nanos wait = std::min(time_left(), server_wait_max);
      const Nanos limit = options_.waits ? wait + final_response_time : request_limit;
      const auto taken =
          co_await agent_.change("PUT", path_, acquire_query(wait), options_.text, limit);
      if (taken) {
        co_return Lease{.renewal_path = path_ + "/renew",
                        .name = {{"fence", std::string(trim_spaces(*taken))}},
                        .time = options_.ttl,
                        .asked_at = asked_at};
      }
      const Error& error = taken.error();
      if (error.code != ErrorCode::exists && !is_transient(error)) co_return std::unexpected(error);
      if (time_left() <= Nanos{}) co_return std::unexpected(error);
      if (is_transient(error)) co_await sleep_for(loop_, lock_retry_interval);
    }
  }

  AgentTasks::Query acquire_query(Nanos wait) const {
    AgentTasks::Query query = {{"ttl", format_duration(options_.ttl)}, {"owner", owner_}};
    if (options_.is_shared) {
      query.push_back({.name = "shared", .value = "", .bare = true});
    } else {
      query.push_back({"limit", std::to_string(options_.holders_max)});
    }
    if (options_.waits) query.push_back({"wait", wait_text(wait)});
    if (!options_.label.empty()) query.push_back({"label", options_.label});
    for (const std::string& other : options_.with) query.push_back({"with", other});
    return query;
  }

  Task<int> hold(Lease lease) {
    print_verbose("Starting handler");
    AgentTasks::Query release = lease.name;
    release.push_back({.name = "all", .value = "", .bare = true});
    const std::string fence = lease.name.front().value;
    loop_.spawn("monitor", watch_lock(&loop_, &agent_, &command_, path_,
                                      parse_u64(fence).value_or(0), owner_));
    ProcessOptions process = locked_process(options_, fence, terminal_);
    process.environment.push_back("CONCLAVE_LOCK=" + options_.prefix);
    const auto end = co_await command_.run(std::move(process), std::move(lease));
    if (!end) complain("Error starting handler: " + end.error().message);
    if (end == LeasedCommand::End::lost) {
      complain("Lock lost: " + command_.lost_because());
      co_await command_.give_up(path_, std::move(release));
      co_return exit_not_run;
    }
    print_verbose("Child terminated, releasing lock");
    const auto released = co_await command_.finish("DELETE", path_, std::move(release));
    // ErrorCode::exists means the lock is already released: it expired, or an earlier attempt
    // succeeded.
    if (!released && released.error().code != ErrorCode::exists) {
      complain("Lock release failed: " + released.error().message);
    }
    if (!end) co_return options_.command.exit_code_for(end.error());
    const Result<ProcessResult>& result = command_.result();
    if (const std::string how = describe_end(result);
        !how.empty() && !(result && options_.command.is_literal)) {
      complain("Error running handler: " + how);
    }
    co_return result ? result->exit_code : exit_not_run;
  }

  void print_verbose(std::string_view sentence) {
    if (options_.verbose) terminal_.out << sentence << std::endl;
  }
  void complain(std::string_view sentence) { terminal_.err << sentence << std::endl; }

  Loop& loop_;
  Terminal& terminal_;
  const LockOptions& options_;
  const std::string path_;
  const std::string owner_;
  const Clock& clock_ = system_clock();
  AgentTasks agent_;
  LeasedCommand command_;
};

}  // namespace

Result<Nanos> read_lease_time(const ParsedFlags& flags) {
  const auto text = flags.value("ttl");
  if (!text) return lease_time_standard;
  CONCLAVE_TRY_ASSIGN(const Nanos ttl, parse_duration(*text));
  if (ttl < std::chrono::seconds(1)) return refuse("-ttl must be at least 1s");
  return ttl;
}

Task<void> watch_lock(Loop* loop, AgentTasks* agent, LeasedCommand* command, std::string path,
                      std::uint64_t fence, std::string owner) {
  const auto is_ours = [fence](const api::LockParticipant& one) {
    return one.fence == fence && !one.revoked;
  };
  for (std::uint64_t index = 0;;) {
    // The holder list may be truncated, but the response always includes this owner's position.
    AgentTasks::Query query = {{"owner", owner}, {.name = "consistent", .value = "", .bare = true}};
    const auto found = co_await agent->get_newer(path, std::move(query), index, watch_time);
    const auto info = decode_answer<api::LockInfo>(found ? found->body : "");
    if (info && info->place != 0 && std::ranges::none_of(info->holders, is_ours)) {
      co_return command->lose("it expired, or another client released it");
    }
    index = info ? found->index : 0;
    if (!info) co_await sleep_for(*loop, lock_retry_interval);
  }
}

int run_under_fair_lock(Terminal& terminal, const AgentClient& client, const LockOptions& options) {
  const auto node = client.node_name_if_allowed();
  if (!node) {
    terminal.err << "Error querying Consul agent: " << node.error().message << "\n";
    return exit_not_run;
  }
  int exit_code = exit_not_run;
  Loop loop("lock");
  FairRun run(loop, terminal, client, options, *node);
  loop.spawn("lock", run.run(&exit_code));
  loop.run();
  return exit_code;
}

}  // namespace conclave::cli
