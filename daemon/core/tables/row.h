#pragma once

/// Reading a row as a record. Rows are checked by the store (docs/internals/formats.md section 3),
/// so one that cannot be decoded is a fault of this server and ends it.

#include <optional>
#include <string>
#include <string_view>

#include "api/model/record.h"
#include "base/core/assert.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

template <class T>
T decode_row(std::string_view row) {
  T value = T();
  const bool is_read = api::record::read_struct(row, value);
  CONCLAVE_ASSERT_WHY(is_read, "a row of the state cannot be decoded");
  return value;
}

template <class T>
std::optional<T> read_row(const ReadRows& rows, std::string_view key) {
  const auto row = rows.get(key);
  if (!row) return std::nullopt;
  return decode_row<T>(*row);
}

/// Visits the rows below a prefix, decoded, until the visitor returns false.
template <class T>
void visit_rows(const ReadRows& rows, std::string_view prefix, FunctionRef<bool(const T&)> visit) {
  rows.scan_prefix(
      prefix, [&](std::string_view, std::string_view row) { return visit(decode_row<T>(row)); });
}

}  // namespace conclave::daemon
