#pragma once

#include <climits>

#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// Counts the rows visited. After `limit` rows, scans end early, as in MeteredRows.
class CountedRows final : public ReadRows {
 public:
  explicit CountedRows(const ReadRows& rows) : rows_(rows) {}
  std::optional<std::string_view> get(std::string_view key) const override {
    ++count;
    return rows_.get(key);
  }
  void scan(std::string_view from, Visitor visit) const override {
    rows_.scan(from, [&](std::string_view key, std::string_view row) {
      return ++count <= limit && visit(key, row);
    });
  }
  mutable int count = 0;
  int limit = INT_MAX;

 private:
  const ReadRows& rows_;
};

}  // namespace conclave::daemon
