#include "daemon/expiry/deadline_timer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/run/log.h"
#include "base/run/sleep.h"

namespace conclave::daemon {
namespace {

/// Delay before a failed proposal is retried.
constexpr Nanos overdue_retry_after = std::chrono::seconds(1);
constexpr std::uint64_t recheck_interval_ms = 60'000;

}  // namespace

DeadlineTimer::DeadlineTimer(Loop& main, Replica& replica,
                             std::function<std::optional<std::uint64_t>()> next_deadline)
    : main_(main), replica_(replica), next_deadline_(std::move(next_deadline)), changed_(main) {
  replica_.on_changes(
      [this](const std::shared_ptr<const ChangeSet>& changes) { on_changes(*changes); });
  replica_.on_leadership([this](bool leading) {
    leading_ = leading;
    expect(0);
  });
}

void DeadlineTimer::start() { main_.spawn("deadlines", keep_time()); }

void DeadlineTimer::stop() {
  stopped_ = true;
  changed_.notify_all();
}

void DeadlineTimer::on_changes(const ChangeSet& changes) {
  if (changes.is_restore()) return expect(0);
  if (changes.deadline_ms != 0 && changes.deadline_ms < due_ms_) expect(changes.deadline_ms);
}

void DeadlineTimer::expect(std::uint64_t at_ms) {
  due_ms_ = at_ms;
  changed_.notify_all();
}

Task<void> DeadlineTimer::keep_time() {
  while (!stopped_) {
    const std::uint64_t now_ms = replica_.cluster_time_ms();
    if (leading_ && due_ms_ <= now_ms) due_ms_ = next_deadline_().value_or(never);
    if (!leading_ || due_ms_ > now_ms) {
      const std::uint64_t left_ms = leading_ ? due_ms_ - now_ms : recheck_interval_ms;
      co_await changed_.wait_for(std::chrono::milliseconds(std::min(left_ms, recheck_interval_ms)));
      continue;
    }
    const auto outcome = co_await replica_.propose_as_leader(Command{.body = EndOverdue{}});
    if (outcome) continue;
    log_warn("leases", "Failed to expire overdue locks, tasks and keys, will retry: {}",
             outcome.error().message);
    co_await sleep_for(main_, overdue_retry_after);
  }
}

}  // namespace conclave::daemon
