#pragma once

/// Reads of the keys that sessions have locked, for background work. They use only scans, because
/// a scan can skip a damaged row (daemon/core/store/damage.h) and ReadRows::get() cannot.

#include <cstdint>
#include <string_view>

#include "daemon/core/tables/key.h"
#include "daemon/core/tables/kv.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

/// Visits the row with this key, if there is one.
template <class T>
void scan_one_row(const ReadRows& rows, std::string_view key, FunctionRef<void(const T&)> visit) {
  rows.scan_prefix(key, [&](std::string_view found, std::string_view row) {
    if (found == key) visit(decode_row<T>(row));
    return false;
  });
}

inline void visit_locked_keys(const ReadRows& rows, FunctionRef<void(const KvView&)> visit) {
  visit_rows<KeyRow>(rows, table_key(Table::kv_by_session), [&](const KeyRow& locked) {
    scan_one_row<KvView>(rows, kv_key(locked.key), visit);
    return true;
  });
}

}  // namespace conclave::daemon
