#include "daemon/core/tables/restore_aftermath.h"

#include <algorithm>
#include <utility>

#include "daemon/core/tables/key.h"
#include "daemon/core/tables/members.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

std::string_view lock_kind_name(LockKind kind) {
  constexpr std::array<std::string_view, lock_kinds.size()> names = {
      "session locks", "fair locks", "etcd keys with a lease", "ephemeral znodes"};
  return names[std::to_underlying(kind)];
}

std::string grace_key(LockKind kind) {
  return table_key(Table::grace_periods) + static_cast<char>(kind);
}

std::string last_restore_key() { return table_key(Table::last_restore); }

std::string absent_member_key(std::string_view name) {
  return table_key(Table::absent_members) + member_key(name).substr(1);
}

std::optional<std::uint64_t> grace_end_ms(const ReadRows& rows, LockKind kind) {
  const auto period = read_row<GracePeriod>(rows, grace_key(kind));
  return period ? std::optional(period->until_ms) : std::nullopt;
}

std::optional<std::uint64_t> first_grace_end_ms(const ReadRows& rows) {
  std::optional<std::uint64_t> first;
  visit_rows<GracePeriod>(rows, table_key(Table::grace_periods), [&](const GracePeriod& period) {
    first = std::min(first.value_or(period.until_ms), period.until_ms);
    return true;
  });
  return first;
}

LastRestore read_last_restore(const ReadRows& rows) {
  return read_row<LastRestore>(rows, last_restore_key()).value_or(LastRestore{});
}

}  // namespace conclave::daemon
