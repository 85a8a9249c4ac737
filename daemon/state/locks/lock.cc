#include "daemon/state/locks/lock.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/core/assert.h"
#include "base/core/printable.h"
#include "daemon/state/commands.h"
#include "daemon/state/removal.h"
#include "daemon/tables/locks.h"
#include "daemon/tables/row.h"

namespace conclave::daemon {
namespace {

// --- places

/// In a bucket this decides when the claim ends.
void add_holder(Step& step, LockRow& lock, Claim& claim) {
  lock.add_holder(claim.limit);
  if (step.meta().feature_level >= release_0_3_level) {
    lock.gathered = claim.limit == 0 ? lock.holder_count() : 0;
  }
  if (claim.refill_us == 0) return;
  const std::uint64_t now_us = step.now_ms() * 1000;
  // Places that were released need not be waited for.
  const std::uint64_t latest_us = now_us + (lock.holder_count() - 1) * claim.refill_us;
  lock.full_at_us = std::clamp(lock.full_at_us, now_us, latest_us) + claim.refill_us;
  claim.stakes.front().end_ms = (lock.full_at_us + 999) / 1000;
}

void remove_holder(LockRow& lock, std::uint64_t limit) {
  const auto group = std::ranges::find(lock.holders, limit, &HolderGroup::limit);
  CONCLAVE_ASSERT(group != lock.holders.end());
  if (--group->count == 0) lock.holders.erase(group);
}

// --- rows

void put_lock(Step& step, LockRow lock) {
  const std::string key = lock_key(lock.name);
  step.meta().locks_index = step.revision();
  if (lock.holders.empty() && lock.waiting == 0) {
    step.erase(key);
  } else {
    lock.modify_index = step.revision();
    step.put_record(key, lock);
  }
  step.touch(TopicKind::locks);
  step.touch(TopicKind::lock, std::move(lock.name));
}

void put_claim(Step& step, const Claim& claim) {
  const std::string name = std::to_string(claim.fence);
  step.put_object(TopicKind::claim, name, claim_key(claim.fence), api::encode_record(claim));
  step.touch(TopicKind::claim, name);
}

/// For those who read the holder's text.
void put_text(Step& step, Claim& claim, const std::string& text) {
  if (claim.text == text) return;
  claim.text = text;
  for (const std::string& name : claim.locks) put_lock(step, *find_lock(step.rows(), name));
  put_claim(step, claim);
}

/// Whoever waits for the lock may have it now.
void owe(Step& step, const LockRow& lock) {
  const auto is_it = [&](const Removal& one) {
    return one.kind == RemovalKind::lock_queue && one.name == lock.name;
  };
  if (lock.waiting == 0 || std::ranges::any_of(step.pending(), is_it)) return;
  step.pending().push_back({.kind = RemovalKind::lock_queue, .name = lock.name});
}

/// The index rows of a stake, and its time if that runs.
void put_stake(Step& step, const Claim& claim, const Stake& stake) {
  const StakeRef ref{.fence = claim.fence, .stake = stake.number};
  for (const std::string& session : {stake.session, stake.waits_by}) {
    if (!session.empty()) step.put_record(stake_by_session_key(session, stake.number), ref);
  }
  if (stake.end_ms == 0) return;
  step.put_record(stake_by_end_key(stake.end_ms, stake.number), ref);
  step.expect_deadline(stake.end_ms);
}

void erase_stake(Step& step, const Stake& stake) {
  for (const std::string& session : {stake.session, stake.waits_by}) {
    if (!session.empty()) step.erase(stake_by_session_key(session, stake.number));
  }
  if (stake.end_ms != 0) step.erase(stake_by_end_key(stake.end_ms, stake.number));
}

/// Its claim holds the locks from now on.
void begin_stake(Step& step, Stake& stake) {
  if (!stake.is_provisional) stake.waits_by.clear();
  if (stake.ttl_ms != 0) stake.end_ms = step.now_ms() + stake.ttl_ms;
}

void end_claim(Step& step, const Claim& claim) {
  for (const std::string& name : claim.locks) {
    auto lock = find_lock(step.rows(), name);
    CONCLAVE_ASSERT_WHY(lock.has_value(), "a lock with claims has a row");
    step.erase(claim_by_lock_key(name, claim.holds, claim.fence));
    if (!claim.owner.empty()) step.erase(claim_by_owner_key(name, claim.owner));
    if (claim.holds) {
      remove_holder(*lock, claim.limit);
    } else {
      --lock->waiting;
    }
    owe(step, *lock);
    put_lock(step, std::move(*lock));
  }
  for (const Stake& stake : claim.stakes) erase_stake(step, stake);
  const std::string name = std::to_string(claim.fence);
  step.erase_object(TopicKind::claim, name, claim_key(claim.fence));
  step.touch(TopicKind::claim, name);
}

/// False: it has no such stake.
bool end_stake(Step& step, Claim claim, std::uint64_t number) {
  const auto stake = std::ranges::find(claim.stakes, number, &Stake::number);
  if (stake == claim.stakes.end()) return false;
  if (claim.stakes.size() == 1) {
    end_claim(step, claim);
    return true;
  }
  erase_stake(step, *stake);
  claim.stakes.erase(stake);
  put_claim(step, claim);
  return true;
}

/// Nobody who arrived before it waits for one of its locks, and all of them have a place.
bool can_hold(const ReadRows& rows, const Claim& claim) {
  return std::ranges::all_of(claim.locks, [&](const std::string& name) {
    const auto lock = find_lock(rows, name);
    const auto first = first_waiting(rows, name);
    const bool is_next = !first || first->fence >= claim.fence;
    return is_next && (!lock || lock->has_place(claim.limit));
  });
}

// --- taking

/// The claims of an owner to any of these locks.
std::set<std::uint64_t> claims_of_owner(const Step& step, const std::vector<std::string>& locks,
                                        const std::string& owner) {
  std::set<std::uint64_t> claims;
  if (owner.empty()) return claims;
  for (const std::string& name : locks) {
    const auto ref = read_row<ClaimRef>(step.rows(), claim_by_owner_key(name, owner));
    if (ref) claims.insert(ref->fence);
  }
  return claims;
}

Stake make_stake(const Step& step, const TakeLock& command, bool holds) {
  return {.number = step.revision(),
          .session = command.session,
          .ttl_ms = command.ttl_ms,
          .waits_by = command.waits_by == command.session ? std::string() : command.waits_by,
          .is_provisional = command.is_provisional && !holds};
}

/// An error that another request at another time would not get.
Outcome conflict(Step& step, std::string error) {
  return {.error = std::move(error), .is_conflict = step.meta().feature_level >= release_0_3_level};
}

/// Another stake in what the owner has already.
Outcome join(Step& step, const TakeLock& command, Claim claim,
             const std::vector<std::string>& locks) {
  const bool is_same = claim.limit == command.limit && std::ranges::includes(claim.locks, locks);
  if (!is_same) {
    return conflict(step,
                    in_quotes(command.owner) +
                        " has some of these locks, or waits for them, in another way: release them "
                        "first");
  }
  if (!claim.holds && command.waits_by.empty()) return {};
  if (claim.stakes.size() == claim_stakes_max) {
    return conflict(step, in_quotes(command.owner) + " has taken this lock " +
                              std::to_string(claim_stakes_max) + " times and not released it");
  }
  Stake stake = make_stake(step, command, claim.holds);
  if (claim.holds) begin_stake(step, stake);
  put_stake(step, claim, stake);
  claim.stakes.push_back(std::move(stake));
  put_claim(step, claim);
  if (!command.text.empty()) put_text(step, claim, command.text);
  return {.done = claim.holds, .fence = claim.fence};
}

Outcome arrive(Step& step, const TakeLock& command, std::vector<std::string> locks) {
  Claim claim{.fence = step.revision(),
              .locks = std::move(locks),
              .limit = command.limit,
              .owner = command.owner,
              .text = command.text,
              .since = step.wall_time(),
              .refill_us = command.refill_us,
              .label = command.label};
  claim.holds = can_hold(step.rows(), claim);
  claim.stakes = {make_stake(step, command, claim.holds)};
  if (!claim.holds && command.waits_by.empty()) return {};
  std::vector<LockRow> rows;
  for (const std::string& name : claim.locks) {
    LockRow lock = find_lock(step.rows(), name).value_or(LockRow{.name = name});
    if (!claim.holds && lock.waiting >= lock_waiters_max) {
      return {.error = "More than " + std::to_string(lock_waiters_max) + " wait for lock " +
                       in_quotes(name)};
    }
    if (claim.holds) {
      add_holder(step, lock, claim);
    } else {
      ++lock.waiting;
    }
    rows.push_back(std::move(lock));
  }
  const ClaimRef ref{claim.fence};
  for (LockRow& lock : rows) {
    step.put_record(claim_by_lock_key(lock.name, claim.holds, claim.fence), ref);
    if (!claim.owner.empty()) step.put_record(claim_by_owner_key(lock.name, claim.owner), ref);
    put_lock(step, std::move(lock));
  }
  if (claim.holds) begin_stake(step, claim.stakes.front());
  put_stake(step, claim, claim.stakes.front());
  put_claim(step, claim);
  return {.done = claim.holds, .fence = claim.fence};
}

}  // namespace

Outcome take_lock(Step& step, const TakeLock& command) {
  if (std::string error = lock_objection(step.rows(), command); !error.empty()) {
    return {.error = std::move(error)};
  }
  std::vector<std::string> locks = command.locks;
  std::ranges::sort(locks);
  locks.erase(std::ranges::unique(locks).begin(), locks.end());
  const std::set<std::uint64_t> own = claims_of_owner(step, locks, command.owner);
  if (own.empty()) return arrive(step, command, std::move(locks));
  auto claim = find_claim(step.rows(), *own.begin());
  CONCLAVE_ASSERT_WHY(claim.has_value(), "an index row leads to a claim");
  return join(step, command, std::move(*claim), locks);
}

bool release_lock(Step& step, const ReleaseLock& command) {
  auto claim = find_claim(step.rows(), command.fence);
  if (!claim || !claim->is_for(command.lock) || (command.only_waiting && claim->holds)) {
    return false;
  }
  if (command.stake != 0 && !command.all) return end_stake(step, std::move(*claim), command.stake);
  if (command.all || claim->times() == 1) {
    end_claim(step, *claim);
    return true;
  }
  const std::uint64_t newest =
      std::ranges::find(claim->stakes.rbegin(), claim->stakes.rend(), false, &Stake::is_provisional)
          ->number;
  return end_stake(step, std::move(*claim), newest);
}

Outcome apply(const TakeLock& command, const ApplyTime& time, Rows& rows, ChangeSet& changes) {
  Step step(rows, time);
  return step.finish(take_lock(step, command), changes);
}

Outcome apply(const ReleaseLock& command, const ApplyTime& time, Rows& rows, ChangeSet& changes) {
  Step step(rows, time);
  Outcome outcome{.done = release_lock(step, command)};
  run_removals(step);
  return step.finish(std::move(outcome), changes);
}

Outcome apply(const RenewLock& command, const ApplyTime& time, Rows& rows, ChangeSet& changes) {
  Step step(rows, time);
  if (std::string error = lock_objection(command); !error.empty()) {
    return step.finish({.error = std::move(error)}, changes);
  }
  auto claim = find_holder(step.rows(), command.lock, command.fence);
  if (!claim || (command.confirms != 0 && claim->stake(command.confirms) == nullptr)) {
    return step.finish({}, changes);
  }
  for (Stake& stake : claim->stakes) {
    if (command.confirms != 0 ? stake.number != command.confirms : stake.ttl_ms == 0) continue;
    erase_stake(step, stake);
    if (command.confirms != 0) stake.is_provisional = false;
    if (command.ttl_ms != 0) stake.ttl_ms = command.ttl_ms;
    begin_stake(step, stake);
    put_stake(step, *claim, stake);
    // Nothing that others are told of.
    step.put_record(claim_key(claim->fence), *claim);
  }
  if (command.text) put_text(step, *claim, *command.text);
  return step.finish({.done = true}, changes);
}

bool end_session_stake(Step& step, const std::string& session) {
  const auto ref = first_stake_of_session(step.rows(), session);
  if (!ref) return false;
  auto claim = find_claim(step.rows(), ref->fence);
  CONCLAVE_ASSERT_WHY(claim.has_value(), "an index row leads to a claim");
  return end_stake(step, std::move(*claim), ref->stake);
}

bool end_overdue_stake(Step& step, std::uint64_t through_ms) {
  const auto first = first_stake_end(step.rows());
  if (!first || first->end_ms > through_ms) return false;
  auto claim = find_claim(step.rows(), first->stake.fence);
  CONCLAVE_ASSERT_WHY(claim.has_value(), "an index row leads to a claim");
  return end_stake(step, std::move(*claim), first->stake.stake);
}

bool serve_queue(Step& step, const std::string& lock) {
  const auto first = first_waiting(step.rows(), lock);
  if (!first) return false;
  auto claim = find_claim(step.rows(), first->fence);
  CONCLAVE_ASSERT_WHY(claim.has_value(), "an index row leads to a claim");
  if (!can_hold(step.rows(), *claim)) return false;
  claim->holds = true;
  claim->since = step.wall_time();
  for (const Stake& stake : claim->stakes) erase_stake(step, stake);
  for (const std::string& name : claim->locks) {
    LockRow row = *find_lock(step.rows(), name);
    step.erase(claim_by_lock_key(name, false, claim->fence));
    step.put_record(claim_by_lock_key(name, true, claim->fence), ClaimRef{claim->fence});
    --row.waiting;
    add_holder(step, row, *claim);
    // Who is next there now may have waited for this one only.
    if (name != lock) owe(step, row);
    put_lock(step, std::move(row));
  }
  for (Stake& stake : claim->stakes) {
    begin_stake(step, stake);
    put_stake(step, *claim, stake);
  }
  put_claim(step, *claim);
  return true;
}

bool hands_lock_over(const Command& command, const ReadRows& rows) {
  const auto* release = body_as<ReleaseLock>(command.body);
  // A lock that nobody holds has no row.
  return release != nullptr && find_lock(rows, release->lock).has_value();
}

}  // namespace conclave::daemon
