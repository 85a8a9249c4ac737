#include "daemon/read/lock_read.h"

#include <chrono>
#include <optional>
#include <vector>

#include "base/core/printable.h"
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
          .label = claim.label,
          .text = claim.text,
          .since = format_utc(claim.since),
          .limit = claim.limit,
          .locks = claim.locks,
          .session = is_carrier_id(newest.session) ? "" : newest.session,
          .ttl = text_unless_zero(std::chrono::milliseconds(newest.ttl_ms)),
          .refill = text_unless_zero(std::chrono::microseconds(claim.refill_us)),
          .times = claim.times(),
          .revoked = claim.is_revoked};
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

/// "" if it has given none.
std::string quoted_name(const api::LockClaim& claim) {
  const std::string& name = claim.label.empty() ? claim.owner : claim.label;
  return name.empty() ? "" : in_quotes(name);
}

}  // namespace

std::string refusal_text(const ReadRows& rows, const std::vector<std::string>& locks,
                         std::uint64_t limit, std::uint64_t own) {
  for (const std::string& name : locks) {
    const auto lock = find_lock(rows, name);
    if (!lock || lock->has_place(limit)) continue;
    const api::LockClaim holder = first_claims(rows, name, true, 1).at(0);
    const std::string who = quoted_name(holder);
    const bool waits_itself = own != 0 && rows.get(claim_by_lock_key(name, false, own));
    return "lock " + in_quotes(name) + " is held " + (who.empty() ? "" : "by " + who + " ") +
           "since " + holder.since + ", and " +
           std::to_string(lock->waiting - (waits_itself ? 1 : 0)) + " wait for it\n";
  }
  for (const std::string& name : locks) {
    const std::vector<api::LockClaim> next = first_claims(rows, name, false, 1);
    if (next.empty() || next.front().fence == own) continue;
    const std::string who = quoted_name(next.front());
    return "lock " + in_quotes(name) + " is awaited first by " +
           (who.empty() ? "another client" : who) + ", since " + next.front().since +
           " with fence " + std::to_string(next.front().fence) + "\n";
  }
  // It has been freed meanwhile.
  return "lock " + in_quotes(locks.front()) + " cannot be had now\n";
}

LockRead read_lock(const ReadRows& rows, std::string_view lock, std::string_view owner) {
  LockRead read;
  read.info.lock = lock;
  const auto row = find_lock(rows, lock);
  read.index = not_zero(row ? row->modify_index : read_meta(rows).locks_index);
  if (!row) return read;
  read.holders = row->holder_count();
  read.gathered = row->gathered;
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
