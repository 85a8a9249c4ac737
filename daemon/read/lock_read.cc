#include "daemon/read/lock_read.h"

#include <chrono>
#include <optional>
#include <vector>

#include "base/core/utc.h"
#include "daemon/tables/locks.h"
#include "daemon/tables/meta.h"
#include "daemon/tables/row.h"

namespace conclave::daemon {

namespace {

std::string text_unless_zero(Nanos time) {
  return time == Nanos{} ? std::string() : format_duration(time);
}

api::LockClaim shown(const Claim& claim) {
  const Stake& newest = claim.stakes.back();
  return {.fence = claim.fence,
          .owner = claim.owner,
          .text = claim.text,
          .since = format_utc(claim.since),
          .limit = claim.limit,
          .locks = claim.locks,
          .session = newest.session,
          .ttl = text_unless_zero(std::chrono::milliseconds(newest.ttl_ms)),
          .refill = text_unless_zero(std::chrono::microseconds(claim.refill_us)),
          .times = claim.stakes.size()};
}

std::vector<api::LockClaim> first_claims(const ReadRows& rows, std::string_view lock, bool holds,
                                         std::size_t most = lock_claims_shown_max) {
  std::vector<api::LockClaim> claims;
  visit_claims(rows, lock, holds, [&](const Claim& claim) {
    claims.push_back(shown(claim));
    return claims.size() < most;
  });
  return claims;
}

std::optional<std::uint64_t> place_of(const ReadRows& rows, std::string_view lock,
                                      std::string_view owner) {
  if (owner.empty()) return std::nullopt;
  const auto ref = read_row<ClaimRef>(rows, claim_by_owner_key(lock, owner));
  const auto claim = ref ? find_claim(rows, ref->fence) : std::nullopt;
  if (!claim) return std::nullopt;
  return claim->holds ? 0 : count_waiting_through(rows, lock, claim->fence);
}

}  // namespace

LockRead read_lock(const ReadRows& rows, std::string_view lock, std::string_view owner) {
  LockRead read;
  read.info.lock = lock;
  const auto row = find_lock(rows, lock);
  read.index = not_zero(row ? row->modify_index : read_meta(rows).locks_index);
  if (!row) return read;
  read.holders = row->holder_count();
  read.info.waiting = row->waiting;
  read.info.holders = first_claims(rows, lock, true);
  read.info.queue = first_claims(rows, lock, false);
  read.info.place = place_of(rows, lock, owner);
  return read;
}

std::uint64_t list_locks(const ReadRows& rows, std::string_view prefix,
                         FunctionRef<void(const api::LockSummary&)> take) {
  visit_locks(rows, prefix, [&](const LockRow& lock) {
    take({.lock = lock.name,
          .holding = lock.holder_count(),
          .holders = first_claims(rows, lock.name, true, listed_holders_max),
          .waiting = lock.waiting});
    return true;
  });
  return not_zero(read_meta(rows).locks_index);
}

}  // namespace conclave::daemon
