#include "daemon/core/tables/deadlines.h"

#include <algorithm>

#include "base/core/bytes.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/locks.h"
#include "daemon/core/tables/restore_aftermath.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {
namespace {

std::string kind_key(std::uint64_t at_ms, std::uint8_t kind) {
  std::string key = number_key(Table::deadlines, at_ms);
  append_u8(key, kind);
  return key;
}

}  // namespace

std::string task_deadline_key(std::uint64_t at_ms, std::uint64_t task) {
  std::string key = kind_key(at_ms, 0);
  append_u64_be(key, task);
  return key;
}

std::string key_deadline_key(std::uint64_t at_ms, std::string_view key) {
  std::string row_key = kind_key(at_ms, 1);
  append_tail(row_key, key, inner_tail_bytes_max);
  return row_key;
}

std::string znode_deadline_key(std::uint64_t at_ms, std::string_view locator) {
  return kind_key(at_ms, 2).append(locator);
}

std::optional<FirstDeadline> first_deadline(const ReadRows& rows) {
  std::optional<FirstDeadline> first;
  rows.scan_prefix(table_key(Table::deadlines), [&](std::string_view key, std::string_view row) {
    first = FirstDeadline{load_u64_be(key.data() + 1), decode_row<Deadline>(row)};
    return false;
  });
  return first;
}

std::optional<std::uint64_t> next_deadline_ms(const ReadRows& rows) {
  std::optional<std::uint64_t> next = first_grace_end_ms(rows);
  const auto include = [&](std::uint64_t at_ms) { next = std::min(next.value_or(at_ms), at_ms); };
  if (const auto hold = first_hold_end(rows)) include(hold->end_ms);
  if (const auto other = first_deadline(rows)) include(other->at_ms);
  return next;
}

}  // namespace conclave::daemon
