#pragma once

/// Rows with a read budget. Scans stop once an evaluation exceeds its budget or fills its output,
/// and the result must then be discarded. Queries therefore need not know the limits.

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "daemon/request/list_output.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

class MeteredRows final : public ReadRows {
 public:
  /// The budget on an event loop: a millisecond or two of work.
  static constexpr std::uint64_t loop_rows_max = 4096;
  static constexpr std::uint64_t loop_bytes_max = 1 << 20;
  /// The limits outside an event loop: a deadline, because a long read transaction keeps LMDB from
  /// reusing pages, and two cancellation flags.
  struct Limits {
    std::chrono::steady_clock::time_point end;
    const std::atomic<bool>& stopping;
    const std::atomic<bool>& abandoned;
  };

  /// Uses the event loop's budget.
  MeteredRows(const ReadRows& rows, const ListOutput& output) : rows_(rows), output_(output) {}
  MeteredRows(const ReadRows& rows, const ListOutput& output, const Limits& limits)
      : rows_(rows), output_(output), limits_(&limits) {}

  std::optional<std::string_view> get(std::string_view key) const override {
    const auto row = rows_.get(key);
    spend(row.has_value() ? row->size() : 0);
    return row;  // Return it even over budget, or the query would see a false state.
  }
  void scan(std::string_view from, Visitor visit) const override {
    rows_.scan(from, [&](std::string_view key, std::string_view row) {
      return spend(row.size()) && visit(key, row);
    });
  }

  /// True if the budget is exhausted and the result must be discarded.
  bool are_spent() const { return spent_; }

 private:
  /// The deadline is checked once per this many rows.
  static constexpr std::uint64_t rows_between_checks = 64;

  bool spend(std::size_t row_bytes) const {
    ++seen_rows_;
    seen_bytes_ += row_bytes;
    if (!spent_) spent_ = output_.is_full() || (limits_ == nullptr ? is_over_share() : is_over());
    return !spent_;
  }
  bool is_over_share() const { return seen_rows_ > loop_rows_max || seen_bytes_ > loop_bytes_max; }
  bool is_over() const {
    if (seen_rows_ % rows_between_checks != 0) return false;
    return limits_->stopping.load(std::memory_order_relaxed) ||
           limits_->abandoned.load(std::memory_order_relaxed) ||
           std::chrono::steady_clock::now() >= limits_->end;
  }

  const ReadRows& rows_;
  const ListOutput& output_;
  const Limits* limits_ = nullptr;
  mutable std::uint64_t seen_rows_ = 0;
  mutable std::uint64_t seen_bytes_ = 0;
  mutable bool spent_ = false;
};

}  // namespace conclave::daemon
