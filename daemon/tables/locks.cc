#include "daemon/tables/locks.h"

#include "base/core/bytes.h"
#include "base/core/hash.h"
#include "base/core/printable.h"
#include "daemon/tables/key.h"
#include "daemon/tables/row.h"
#include "daemon/tables/sessions.h"

namespace conclave::daemon {
namespace {

/// Names may be long and contain anything, and a part of a key must not be mistaken for another.
std::string hashed_key(Table table, std::string_view lock) {
  return table_key(table) + hash128(lock);
}

std::string queue_key(std::string_view lock, bool holds) {
  std::string key = hashed_key(Table::claims_by_lock, lock);
  append_u8(key, holds ? 0 : 1);
  return key;
}

template <class T>
std::optional<T> first_row(const ReadRows& rows, std::string_view prefix) {
  std::optional<T> first;
  visit_rows<T>(rows, prefix, [&](const T& row) {
    first = row;
    return false;
  });
  return first;
}

}  // namespace

std::string lock_key(std::string_view lock) {
  std::string key = table_key(Table::locks);
  append_tail(key, lock, tail_bytes_max);
  return key;
}

std::string carrier_key(std::string_view id) { return name_key(Table::carriers, id); }

std::string claim_key(std::uint64_t fence) { return number_key(Table::claims, fence); }

std::string claim_by_lock_key(std::string_view lock, bool holds, std::uint64_t fence) {
  std::string key = queue_key(lock, holds);
  append_u64_be(key, fence);
  return key;
}

std::string claim_by_owner_key(std::string_view lock, std::string_view owner) {
  return hashed_key(Table::claims_by_owner, lock) + hash128(owner);
}

std::string stake_by_session_key(std::string_view session, std::uint64_t stake) {
  std::string key = name_key(Table::stakes_by_session, session);
  append_u64_be(key, stake);
  return key;
}

std::string stake_by_end_key(std::uint64_t end_ms, std::uint64_t stake) {
  std::string key = number_key(Table::stakes_by_end, end_ms);
  append_u64_be(key, stake);
  return key;
}

std::optional<LockRow> find_lock(const ReadRows& rows, std::string_view lock) {
  return read_row<LockRow>(rows, lock_key(lock));
}

std::optional<Claim> find_claim(const ReadRows& rows, std::uint64_t fence) {
  return read_row<Claim>(rows, claim_key(fence));
}

bool can_keep_stakes(const ReadRows& rows, std::string_view id) {
  return rows.get(is_carrier_id(id) ? carrier_key(id) : session_key(id)).has_value();
}

std::optional<Claim> find_holder(const ReadRows& rows, std::string_view lock, std::uint64_t fence) {
  auto claim = find_claim(rows, fence);
  if (!claim || !claim->holds || claim->is_revoked || !claim->is_for(lock)) return std::nullopt;
  return claim;
}

std::string not_held_text(std::string_view lock, std::uint64_t fence) {
  return "lock " + in_quotes(lock) + " is not held with fence " + std::to_string(fence);
}

std::optional<ClaimRef> first_waiting(const ReadRows& rows, std::string_view lock) {
  return first_row<ClaimRef>(rows, queue_key(lock, false));
}

std::uint64_t count_waiting_through(const ReadRows& rows, std::string_view lock,
                                    std::uint64_t fence) {
  std::uint64_t count = 0;
  visit_rows<ClaimRef>(rows, queue_key(lock, false), [&](const ClaimRef& ref) {
    if (ref.fence <= fence) ++count;
    return ref.fence < fence;
  });
  return count;
}

std::optional<StakeRef> first_stake_of_session(const ReadRows& rows, std::string_view session) {
  return first_row<StakeRef>(rows, name_key(Table::stakes_by_session, session));
}

std::optional<StakeEnd> first_stake_end(const ReadRows& rows) {
  std::optional<StakeEnd> first;
  rows.scan_prefix(table_key(Table::stakes_by_end),
                   [&](std::string_view key, std::string_view row) {
                     first = StakeEnd{load_u64_be(key.data() + 1), decode_row<StakeRef>(row)};
                     return false;
                   });
  return first;
}

void visit_locks(const ReadRows& rows, std::string_view prefix,
                 FunctionRef<bool(const LockRow&)> visit) {
  const std::string from = table_key(Table::locks) + std::string(prefix.substr(0, tail_bytes_max));
  visit_rows<LockRow>(rows, from, [&](const LockRow& lock) {
    return !lock.name.starts_with(prefix) || visit(lock);
  });
}

void visit_claims(const ReadRows& rows, std::string_view lock, bool holds,
                  FunctionRef<bool(const Claim&)> visit) {
  visit_rows<ClaimRef>(rows, queue_key(lock, holds), [&](const ClaimRef& ref) {
    const auto claim = find_claim(rows, ref.fence);
    // Somebody who may not see all locks of a claim does not see it.
    return !claim || visit(*claim);
  });
}

}  // namespace conclave::daemon
