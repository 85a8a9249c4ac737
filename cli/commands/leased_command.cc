#include "cli/commands/leased_command.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <utility>

#include "base/run/sleep.h"
#include "base/run/watchdog.h"

namespace conclave::cli {
namespace {

constexpr Nanos repeat_after = std::chrono::milliseconds(250);
/// However short the lease, a request gets so much time.
constexpr Nanos answer_time_min = std::chrono::seconds(1);

}  // namespace

LeasedCommand::LeasedCommand(Loop& loop, AgentTasks& agent, std::span<const int> forwarded)
    : loop_(loop),
      agent_(agent),
      changed_(loop),
      child_(loop, changed_),
      signals_(loop.context(), SIGINT, SIGTERM) {
  for (const int number : forwarded) signals_.add(number);
  loop_.spawn("signals", take_signals());
}

/// The lease is renewed after a third of its time. The last quarter at most is for ending the
/// command.
Task<Result<LeasedCommand::End>> LeasedCommand::run(ProcessOptions process, Lease lease) {
  // After a long wait it began shortly before the answer came, and is renewed at once.
  good_until_ = std::max(lease.asked_at, clock_.boot_now() - lease.time / 3) + lease.time;
  const Nanos grace = std::min(child_grace, lease.time / 4);
  lost_because_.clear();
  phase_ = Phase::finishing;
  if (auto started = child_.start(std::move(process)); !started) {
    co_return std::unexpected(std::move(started).error());
  }
  phase_ = Phase::running;
  // The command runs already, and is better off without one than ended.
  std::optional<Result<Watchdog>> watchdog;
  if (child_.has_group()) watchdog.emplace(Watchdog::start(child_.pid(), grace));
  loop_.spawn("renew", renew(std::move(lease), runs_));
  const End end = co_await supervise(grace);
  ++runs_;
  phase_ = end == End::lost ? Phase::without_lease : Phase::finishing;
  co_return end;
}

Task<LeasedCommand::End> LeasedCommand::supervise(Nanos grace) {
  while (child_.runs() && !stopping_ && lost_because_.empty()) {
    const Nanos left = good_until_ - grace - clock_.boot_now();
    if (left <= Nanos{}) {
      lose("it could not be renewed in time");
    } else {
      co_await changed_.wait_for(left);
    }
  }
  if (!child_.runs()) co_return lost_because_.empty() ? End::by_itself : End::lost;
  co_await child_.end(lost_because_.empty() ? child_grace : grace);
  co_return lost_because_.empty() ? End::stopped : End::lost;
}

Task<void> LeasedCommand::renew(Lease lease, std::uint64_t run) {
  for (Nanos pause{};; pause = repeat_after) {
    const Nanos due = good_until_ - lease.time + lease.time / 3;
    co_await sleep_for(loop_, std::max(pause, due - clock_.boot_now()));
    if (run != runs_) co_return;
    const Nanos asked_at = clock_.boot_now();
    const auto renewed = co_await agent_.change("PUT", lease.renewal_path, lease.name, {},
                                                std::max(answer_time_min, lease.time / 4));
    if (run != runs_) co_return;
    if (renewed) {
      good_until_ = asked_at + lease.time;
    } else if (!may_pass(renewed.error())) {
      co_return lose(renewed.error().message);
    }
  }
}

Task<Result<void>> LeasedCommand::finish(std::string method, std::string path,
                                         AgentTasks::Query query) {
  for (;;) {
    const Nanos limit = std::clamp(good_until_ - clock_.boot_now(), answer_time_min, request_limit);
    const auto told = co_await agent_.change(method, path, query, {}, limit);
    if (told || !may_pass(told.error()) || clock_.boot_now() >= good_until_) {
      phase_ = Phase::without_lease;
      co_return told ? Result<void>() : std::unexpected(told.error());
    }
    co_await sleep_for(loop_, repeat_after);
  }
}

void LeasedCommand::lose(std::string why) {
  if (lost_because_.empty()) lost_because_ = std::move(why);
  changed_.notify_all();
}

Task<void> LeasedCommand::take_signals() {
  for (;;) {
    const auto [error, number] = co_await signals_.async_wait(as_result);
    if (error) co_return;
    if (number != SIGINT && number != SIGTERM && is_running()) {
      child_.send_signal(number);
      continue;
    }
    const bool is_second = std::exchange(stopping_, true);
    changed_.notify_all();
    // A lease that is just being granted ends by itself.
    if (phase_ == Phase::without_lease || (is_second && !is_running())) loop_.stop();
  }
}

}  // namespace conclave::cli
