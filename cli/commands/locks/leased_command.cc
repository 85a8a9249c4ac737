#include "cli/commands/locks/leased_command.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <utility>

#include "base/run/sleep.h"

namespace conclave::cli {
namespace {

constexpr const char* not_renewed = "it could not be renewed in time";
constexpr Nanos repeat_after = std::chrono::milliseconds(250);
/// Minimum request timeout, even for a very short lease.
constexpr Nanos lease_request_timeout_min = std::chrono::seconds(1);
/// Delay that lets a signal be handled if it arrives just as the command exits.
constexpr Nanos signal_time = std::chrono::milliseconds(1);

}  // namespace

LeasedCommand::LeasedCommand(Loop& loop, AgentTasks& agent, std::span<const int> forwarded,
                             const CommandLine& line)
    : loop_(loop),
      agent_(agent),
      changed_(loop),
      child_(loop, changed_),
      signals_(loop.context()),
      forwarded_(forwarded),
      is_literal_(line.is_literal) {
  add_signals(signals_, std::array{SIGINT, SIGTERM, SIGHUP});
  add_signals(signals_, forwarded);
  loop_.spawn("signals", take_signals());
}

LeasedCommand::~LeasedCommand() {
  if (!is_interrupted_) return;
  std::signal(SIGINT, SIG_DFL);
  std::raise(SIGINT);
}

/// The lease is renewed after a third of its TTL. At most the last quarter is reserved for stopping
/// the command.
Task<Result<LeasedCommand::End>> LeasedCommand::run(ProcessOptions process, Lease lease) {
  const Nanos grace = std::min(child_grace, lease.time / 4);
  lost_because_.clear();
  phase_ = Phase::finishing;
  note_granted(lease, lease.asked_at);
  co_await confirm_lease(&lease);
  End end = End::lost;
  if (lost_because_.empty()) {
    CONCLAVE_CO_TRY(start(std::move(process), grace));
    phase_ = Phase::running;
    loop_.spawn("renew", keep_renewing(std::move(lease), runs_));
    end = co_await supervise(grace);
    watchdog_.reset();
  }
  ++runs_;
  phase_ = end == End::lost ? Phase::without_lease : Phase::finishing;
  co_return end;
}

Result<void> LeasedCommand::start(ProcessOptions process, Nanos grace) {
  if (stopping_) return fail(ErrorCode::failed, "interrupted");
  if (!process.own_group) return child_.start(std::move(process));
  CONCLAVE_TRY_ASSIGN(Watchdog watchdog, Watchdog::start(valid_until_, grace));
  process.announce_to = watchdog.leash();
  CONCLAVE_TRY(child_.start(std::move(process)));
  watchdog_.emplace(std::move(watchdog));
  return {};
}

void LeasedCommand::note_granted(const Lease& lease, Nanos asked_at) {
  // Leave a margin for SIGKILL to take effect.
  valid_until_ = asked_at + lease.time - std::min(lease.time / 10, repeat_after * 2);
  if (watchdog_) watchdog_->extend_deadline(valid_until_);
}

/// Renews the lease, if needed, before the command starts. After a long wait, the time at which the
/// lease began is unknown: it may even have expired while the response was in transit.
Task<void> LeasedCommand::confirm_lease(const Lease* lease) {
  const Nanos over_at = clock_.boot_now() + lease->time;
  for (Nanos pause{}; clock_.boot_now() + lease->time / 2 > valid_until_; pause = repeat_after) {
    if (clock_.boot_now() >= over_at) lose(not_renewed);
    if (stopping_ || !lost_because_.empty()) co_return;
    co_await sleep_for(loop_, pause);
    co_await renew(lease, runs_);
  }
}

Task<LeasedCommand::End> LeasedCommand::supervise(Nanos grace) {
  while (child_.runs() && !stopping_ && lost_because_.empty()) {
    const Nanos left = valid_until_ - grace - clock_.boot_now();
    if (left <= Nanos{}) {
      lose(not_renewed);
    } else {
      co_await changed_.wait_for(left);
    }
  }
  // If a signal killed a shell, its children may still be running.
  if (child_.runs() || !result() || result()->signal != 0) {
    co_await child_.end(lost_because_.empty() ? child_grace : grace,
                        is_interrupted_ ? SIGINT : SIGTERM);
    if (clock_.boot_now() >= valid_until_) lose(not_renewed);
  }
  co_await sleep_for(loop_, signal_time);
  if (!lost_because_.empty()) co_return End::lost;
  co_return stopping_ ? End::stopped : End::by_itself;
}

Task<void> LeasedCommand::keep_renewing(Lease lease, std::uint64_t run) {
  for (Nanos pause{}; run == runs_ && lost_because_.empty(); pause = repeat_after) {
    const Nanos due = valid_until_ - lease.time + lease.time / 3;
    co_await sleep_for(loop_, std::max(pause, due - clock_.boot_now()));
    if (run == runs_) co_await renew(&lease, run);
  }
}

Task<void> LeasedCommand::renew(const Lease* lease, std::uint64_t run) {
  const Nanos asked_at = clock_.boot_now();
  const auto renewed = co_await agent_.change("PUT", lease->renewal_path, lease->name, {},
                                              std::max(lease_request_timeout_min, lease->time / 4));
  if (run != runs_) co_return;
  if (renewed) {
    note_granted(*lease, asked_at);
  } else if (!is_transient(renewed.error())) {
    lose(renewed.error().message);
  }
}

Task<Result<void>> LeasedCommand::finish(std::string method, std::string path,
                                         AgentTasks::Query query) {
  for (;;) {
    const Nanos limit =
        std::clamp(valid_until_ - clock_.boot_now(), lease_request_timeout_min, request_limit);
    const auto response = co_await agent_.change(method, path, query, {}, limit);
    if (response || !is_transient(response.error()) || clock_.boot_now() >= valid_until_) {
      phase_ = Phase::without_lease;
      co_return response ? Result<void>() : std::unexpected(response.error());
    }
    co_await sleep_for(loop_, repeat_after);
  }
}

Task<void> LeasedCommand::give_up(std::string path, AgentTasks::Query query) {
  co_await agent_.change("DELETE", std::move(path), std::move(query), {},
                         lease_request_timeout_min);
}

void LeasedCommand::lose(std::string why) {
  if (lost_because_.empty()) lost_because_ = std::move(why);
  changed_.notify_all();
}

Task<void> LeasedCommand::take_signals() {
  for (;;) {
    const auto [error, number] = co_await signals_.async_wait(as_result);
    if (error) co_return;
    if (std::ranges::count(forwarded_, number) > 0 && is_running()) {
      child_.send_signal(number);
      continue;
    }
    is_interrupted_ = is_interrupted_ || (is_literal_ && number == SIGINT);
    const bool is_second = std::exchange(stopping_, true);
    changed_.notify_all();
    // A lease that is being granted right now will expire on its own.
    if (phase_ == Phase::without_lease || (is_second && !is_running())) loop_.stop();
  }
}

}  // namespace conclave::cli
