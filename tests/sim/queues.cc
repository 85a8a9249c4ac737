#include "tests/sim/queues.h"

#include <fmt/format.h>

#include <algorithm>

#include "daemon/tables/key.h"
#include "daemon/tables/locks.h"
#include "daemon/tables/row.h"
#include "tests/sim/observer.h"

namespace conclave::sim {

namespace {

bool have_common_lock(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  return std::ranges::any_of(
      a, [&](const std::string& lock) { return std::ranges::find(b, lock) != b.end(); });
}

void begin(ModelStake& stake, std::uint64_t now_ms) {
  stake.waits_by.clear();
  if (stake.ttl_ms != 0) stake.end_ms = now_ms + stake.ttl_ms;
}

void begin(ModelClaim& claim, std::uint64_t now_ms) {
  claim.holds = true;
  for (ModelStake& stake : claim.stakes) begin(stake, now_ms);
}

}  // namespace

bool ModelQueues::can_hold(std::size_t place) const {
  const ModelClaim& claim = claims_[place];
  for (std::size_t before = 0; before < place; ++before) {
    if (!claims_[before].holds && have_common_lock(claims_[before].locks, claim.locks))
      return false;
  }
  return std::ranges::all_of(claim.locks, [&](const std::string& lock) {
    std::uint64_t holders = 1;
    std::uint64_t least = claim.limit;
    for (const ModelClaim& other : claims_) {
      if (!other.holds || std::ranges::find(other.locks, lock) == other.locks.end()) continue;
      ++holders;
      if (least == 0 || (other.limit != 0 && other.limit < least)) least = other.limit;
    }
    return least == 0 || holders <= least;
  });
}

void ModelQueues::grant(ModelClaim& claim, std::uint64_t now_ms) {
  begin(claim, now_ms);
  if (claim.refill_ms == 0) return;
  missing_ms_ -= std::min(missing_ms_, now_ms - drawn_at_ms_);
  missing_ms_ += claim.refill_ms;
  drawn_at_ms_ = now_ms;
  require(missing_ms_ <= claim.limit * claim.refill_ms, "26: a token from an empty bucket");
  claim.stakes.front().end_ms = now_ms + missing_ms_;
}

void ModelQueues::serve(std::uint64_t now_ms) {
  for (std::size_t place = 0; place < claims_.size(); ++place) {
    if (!claims_[place].holds && can_hold(place)) grant(claims_[place], now_ms);
  }
}

ModelQueues::Answer ModelQueues::take(const daemon::TakeLock& command, std::uint64_t revision,
                                      std::uint64_t now_ms) {
  const ModelStake stake{.number = revision,
                         .session = command.session,
                         .waits_by = command.waits_by,
                         .ttl_ms = command.ttl_ms};
  const auto own = std::ranges::find_if(claims_, [&](const ModelClaim& claim) {
    return !command.owner.empty() && claim.owner == command.owner &&
           have_common_lock(claim.locks, command.locks);
  });
  if (own != claims_.end()) return join(*own, command, stake, now_ms);
  claims_.push_back({.fence = revision,
                     .locks = command.locks,
                     .limit = command.limit,
                     .owner = command.owner,
                     .stakes = {stake},
                     .refill_ms = command.refill_us / 1000});
  const bool holds = can_hold(claims_.size() - 1);
  if (!holds && command.waits_by.empty()) {
    claims_.pop_back();
    return {};
  }
  if (holds) grant(claims_.back(), now_ms);
  return {.done = holds, .fence = revision, .changed = true};
}

ModelQueues::Answer ModelQueues::join(ModelClaim& claim, const daemon::TakeLock& command,
                                      ModelStake stake, std::uint64_t now_ms) {
  const bool has_all = std::ranges::all_of(command.locks, [&](const std::string& lock) {
    return std::ranges::find(claim.locks, lock) != claim.locks.end();
  });
  if (!has_all || claim.limit != command.limit) return {.refused = true};
  if (!claim.holds && command.waits_by.empty()) return {};
  if (claim.holds) begin(stake, now_ms);
  claim.stakes.push_back(std::move(stake));
  return {.done = claim.holds, .fence = claim.fence, .changed = true};
}

template <class Ended>
bool ModelQueues::end_stakes(const Ended& ended, std::uint64_t now_ms) {
  bool any = false;
  for (ModelClaim& claim : claims_) {
    any = std::erase_if(claim.stakes, ended) > 0 || any;
  }
  std::erase_if(claims_, [](const ModelClaim& claim) { return claim.stakes.empty(); });
  serve(now_ms);
  return any;
}

ModelQueues::Answer ModelQueues::release(const daemon::ReleaseLock& command, std::uint64_t now_ms) {
  const auto claim = std::ranges::find(claims_, command.fence, &ModelClaim::fence);
  if (claim == claims_.end() || (command.only_waiting && claim->holds)) return {};
  // The clients release what they took last, or all of it.
  claim->stakes.pop_back();
  if (command.all || claim->stakes.empty()) claims_.erase(claim);
  serve(now_ms);
  return {.done = true, .changed = true};
}

ModelQueues::Answer ModelQueues::renew(const daemon::RenewLock& command, std::uint64_t now_ms) {
  const auto claim = std::ranges::find(claims_, command.fence, &ModelClaim::fence);
  if (claim == claims_.end() || !claim->holds) return {};
  begin(*claim, now_ms);
  const bool has_time =
      std::ranges::any_of(claim->stakes, [](const ModelStake& stake) { return stake.ttl_ms != 0; });
  return {.done = true, .changed = has_time};
}

ModelQueues::Answer ModelQueues::expire(std::uint64_t now_ms) {
  const auto is_over = [&](const ModelStake& stake) {
    return stake.end_ms != 0 && stake.end_ms <= now_ms;
  };
  return {.done = true, .changed = end_stakes(is_over, now_ms)};
}

void ModelQueues::end_session(const std::string& session, std::uint64_t now_ms) {
  end_stakes(
      [&](const ModelStake& stake) {
        return stake.session == session || stake.waits_by == session;
      },
      now_ms);
}

bool ModelQueues::holds(const std::string& lock, std::uint64_t fence) const {
  const auto claim = std::ranges::find(claims_, fence, &ModelClaim::fence);
  return claim != claims_.end() && claim->holds &&
         std::ranges::find(claim->locks, lock) != claim->locks.end();
}

void compare(const ModelQueues& model, const daemon::ReadRows& rows) {
  auto expected = model.claims().begin();
  daemon::visit_rows<daemon::Claim>(
      rows, daemon::table_key(daemon::Table::claims), [&](const daemon::Claim& claim) {
        const bool is_same = expected != model.claims().end() && expected->fence == claim.fence &&
                             expected->holds == claim.holds &&
                             expected->stakes.size() == claim.stakes.size();
        if (!is_same) {
          throw Violation(fmt::format("26: claim {} {} with {} stakes, which is wrong", claim.fence,
                                      claim.holds ? "holds its locks" : "waits",
                                      claim.stakes.size()));
        }
        ++expected;
        return true;
      });
  require(expected == model.claims().end(), "26: a claim was forgotten");
}

}  // namespace conclave::sim
