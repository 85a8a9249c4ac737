#include "tests/simulation/sim/queues.h"

#include <fmt/format.h>

#include <algorithm>

#include "daemon/core/tables/key.h"
#include "daemon/core/tables/locks.h"
#include "daemon/core/tables/row.h"
#include "tests/simulation/sim/observer.h"

namespace conclave::sim {

namespace {

bool have_common_lock(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  return std::ranges::any_of(
      a, [&](const std::string& lock) { return std::ranges::find(b, lock) != b.end(); });
}

void begin(ModelHold& hold, std::uint64_t now_ms) {
  hold.waits_by.clear();
  if (hold.ttl_ms != 0) hold.end_ms = now_ms + hold.ttl_ms;
}

void begin(ModelLockRequest& lock_request, std::uint64_t now_ms) {
  lock_request.is_holder = true;
  for (ModelHold& hold : lock_request.holds) begin(hold, now_ms);
}

}  // namespace

bool ModelQueues::can_hold(std::size_t place) const {
  const ModelLockRequest& lock_request = lock_requests_[place];
  for (std::size_t before = 0; before < place; ++before) {
    if (!lock_requests_[before].is_holder &&
        have_common_lock(lock_requests_[before].locks, lock_request.locks))
      return false;
  }
  return std::ranges::all_of(lock_request.locks, [&](const std::string& lock) {
    std::uint64_t holders = 1;
    std::uint64_t least = lock_request.limit;
    for (const ModelLockRequest& other : lock_requests_) {
      if (!other.is_holder || std::ranges::find(other.locks, lock) == other.locks.end()) continue;
      ++holders;
      if (least == 0 || (other.limit != 0 && other.limit < least)) least = other.limit;
    }
    return least == 0 || holders <= least;
  });
}

void ModelQueues::grant(ModelLockRequest& lock_request, std::uint64_t now_ms) {
  begin(lock_request, now_ms);
  if (lock_request.refill_ms == 0) return;
  missing_ms_ -= std::min(missing_ms_, now_ms - drawn_at_ms_);
  missing_ms_ += lock_request.refill_ms;
  drawn_at_ms_ = now_ms;
  require(missing_ms_ <= lock_request.limit * lock_request.refill_ms,
          "26: a token from an empty bucket");
  lock_request.holds.front().end_ms = now_ms + missing_ms_;
}

void ModelQueues::serve(std::uint64_t now_ms) {
  for (std::size_t place = 0; place < lock_requests_.size(); ++place) {
    if (!lock_requests_[place].is_holder && can_hold(place)) grant(lock_requests_[place], now_ms);
  }
}

ModelQueues::Answer ModelQueues::take(const daemon::TakeLock& command, std::uint64_t revision,
                                      std::uint64_t now_ms) {
  const ModelHold hold{.number = revision,
                       .session = command.session,
                       .waits_by = command.waits_by,
                       .ttl_ms = command.ttl_ms};
  const auto own = std::ranges::find_if(lock_requests_, [&](const ModelLockRequest& lock_request) {
    return !command.owner.empty() && lock_request.owner == command.owner &&
           have_common_lock(lock_request.locks, command.locks);
  });
  if (own != lock_requests_.end()) return join(*own, command, hold, now_ms);
  lock_requests_.push_back({.fence = revision,
                            .locks = command.locks,
                            .limit = command.limit,
                            .owner = command.owner,
                            .holds = {hold},
                            .refill_ms = command.refill_us / 1000});
  const bool is_holder = can_hold(lock_requests_.size() - 1);
  if (!is_holder && command.waits_by.empty()) {
    lock_requests_.pop_back();
    return {};
  }
  if (is_holder) grant(lock_requests_.back(), now_ms);
  return {.done = is_holder, .fence = revision, .changed = true};
}

ModelQueues::Answer ModelQueues::join(ModelLockRequest& lock_request,
                                      const daemon::TakeLock& command, ModelHold hold,
                                      std::uint64_t now_ms) {
  const bool has_all = std::ranges::all_of(command.locks, [&](const std::string& lock) {
    return std::ranges::find(lock_request.locks, lock) != lock_request.locks.end();
  });
  if (!has_all || lock_request.limit != command.limit) return {.refused = true};
  if (!lock_request.is_holder && command.waits_by.empty()) return {};
  if (lock_request.is_holder) begin(hold, now_ms);
  lock_request.holds.push_back(std::move(hold));
  return {.done = lock_request.is_holder, .fence = lock_request.fence, .changed = true};
}

template <class Ended>
bool ModelQueues::end_holds(const Ended& ended, std::uint64_t now_ms) {
  bool any = false;
  for (ModelLockRequest& lock_request : lock_requests_) {
    any = std::erase_if(lock_request.holds, ended) > 0 || any;
  }
  std::erase_if(lock_requests_,
                [](const ModelLockRequest& lock_request) { return lock_request.holds.empty(); });
  serve(now_ms);
  return any;
}

ModelQueues::Answer ModelQueues::release(const daemon::ReleaseLock& command, std::uint64_t now_ms) {
  const auto lock_request =
      std::ranges::find(lock_requests_, command.fence, &ModelLockRequest::fence);
  if (lock_request == lock_requests_.end() || (command.only_waiting && lock_request->is_holder))
    return {};
  // Clients release either their latest hold or all of them.
  lock_request->holds.pop_back();
  if (command.all || lock_request->holds.empty()) lock_requests_.erase(lock_request);
  serve(now_ms);
  return {.done = true, .changed = true};
}

ModelQueues::Answer ModelQueues::renew(const daemon::RenewLock& command, std::uint64_t now_ms) {
  const auto lock_request =
      std::ranges::find(lock_requests_, command.fence, &ModelLockRequest::fence);
  if (lock_request == lock_requests_.end() || !lock_request->is_holder) return {};
  begin(*lock_request, now_ms);
  const bool has_time = std::ranges::any_of(lock_request->holds,
                                            [](const ModelHold& hold) { return hold.ttl_ms != 0; });
  return {.done = true, .changed = has_time};
}

ModelQueues::Answer ModelQueues::expire(std::uint64_t now_ms) {
  const auto is_over = [&](const ModelHold& hold) {
    return hold.end_ms != 0 && hold.end_ms <= now_ms;
  };
  return {.done = true, .changed = end_holds(is_over, now_ms)};
}

void ModelQueues::end_session(const std::string& session, std::uint64_t now_ms) {
  end_holds(
      [&](const ModelHold& hold) { return hold.session == session || hold.waits_by == session; },
      now_ms);
}

bool ModelQueues::is_holder(const std::string& lock, std::uint64_t fence) const {
  const auto lock_request = std::ranges::find(lock_requests_, fence, &ModelLockRequest::fence);
  return lock_request != lock_requests_.end() && lock_request->is_holder &&
         std::ranges::find(lock_request->locks, lock) != lock_request->locks.end();
}

void compare(const ModelQueues& model, const daemon::ReadRows& rows) {
  auto expected = model.lock_requests().begin();
  daemon::visit_rows<daemon::LockRequest>(
      rows, daemon::table_key(daemon::Table::lock_requests),
      [&](const daemon::LockRequest& lock_request) {
        const bool is_same = expected != model.lock_requests().end() &&
                             expected->fence == lock_request.fence &&
                             expected->is_holder == lock_request.is_holder &&
                             expected->holds.size() == lock_request.holds.size();
        if (!is_same) {
          throw Violation(fmt::format(
              "26: claim {} {} with {} stakes, which is wrong", lock_request.fence,
              lock_request.is_holder ? "holds its locks" : "waits", lock_request.holds.size()));
        }
        ++expected;
        return true;
      });
  require(expected == model.lock_requests().end(), "26: a claim was forgotten");
}

}  // namespace conclave::sim
