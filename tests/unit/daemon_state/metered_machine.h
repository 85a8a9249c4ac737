#pragma once

/// Applies commands as a server does, and measures the work of each without a clock.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "daemon/core/state/command_cost.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// Counts the rows and bytes that pass through it.
class WeighedRows final : public Rows {
 public:
  explicit WeighedRows(Rows& rows) : rows_(rows) {}

  std::optional<std::string_view> get(std::string_view key) const override {
    const auto row = rows_.get(key);
    read_ += bytes_per_row + row.value_or("").size();
    return row;
  }
  void scan(std::string_view from, Visitor visit) const override {
    scan_prefix_from("", from, visit);
  }
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override {
    read_ += bytes_per_row;
    rows_.scan_prefix_from(prefix, from, [&](std::string_view key, std::string_view row) {
      read_ += bytes_per_row + row.size();
      return visit(key, row);
    });
  }
  void put(std::string_view key, std::string_view row) override {
    written_ += bytes_per_row + row.size();
    rows_.put(key, row);
  }
  void erase(std::string_view key) override {
    written_ += bytes_per_row;
    rows_.erase(key);
  }

  /// In the unit of expected_rows().
  std::uint64_t weight() const { return (written_ + read_ / 8) / bytes_per_row; }
  bool is_untouched() const { return written_ == 0 && read_ == 0; }

 private:
  Rows& rows_;
  mutable std::uint64_t read_ = 0;
  std::uint64_t written_ = 0;
};

struct WeighedStep {
  Outcome outcome;
  std::uint64_t weight = 0;
  std::uint64_t topics = 0;

  /// Whether a server would propose the same command again at once.
  bool continues_compares() const {
    return outcome.etcd.fault == api::etcd::EtcdError::busy && outcome.done;
  }
};

inline WeighedStep apply_weighed(const Command& command, std::uint64_t now_ms, Rows& rows) {
  WeighedRows weighed(rows);
  ChangeSet changes;
  WeighedStep step{apply(command, {.cluster_time_ms = now_ms}, weighed, changes)};
  step.weight = weighed.weight();
  step.topics = changes.topics.size();
  return step;
}

}  // namespace conclave::daemon
