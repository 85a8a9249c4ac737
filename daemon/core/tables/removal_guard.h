#pragma once

/// Rows that notice when a request meets an unfinished removal (unfinished_removals.h). The
/// request's result is then discarded, and the request runs again after that job. So no query and
/// no command has to declare what it touches.

#include <cstdint>

#include "daemon/core/store/rows.h"
#include "daemon/core/tables/unfinished_removals.h"

namespace conclave::daemon {

class ReadGuard final : public ReadRows {
 public:
  /// `ends_scans`: scans show nothing more once the result is useless, as with MeteredRows.
  explicit ReadGuard(const ReadRows& rows, bool ends_scans = false)
      : below_(rows), removals_(rows), ends_scans_(ends_scans) {}

  /// The rows to read. Without an open job they are the original ones, at no cost for each row.
  const ReadRows& rows() const { return removals_.empty() ? below_ : *this; }
  /// 0 = the result counts.
  std::uint64_t awaited_job() const { return job_; }

  std::optional<std::string_view> get(std::string_view key) const override;
  void scan(std::string_view from, Visitor visit) const override {
    scan_prefix_from({}, from, visit);
  }
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override;

 private:
  const ReadRows& below_;
  const UnfinishedRemovals removals_;
  const bool ends_scans_;
  mutable std::uint64_t job_ = 0;
};

/// A command also meets a removal if it writes a row that the removal would take. Scans leave out
/// the deadlines whose expiry would meet one, so that other expiries do not wait behind them.
class WriteGuard final : public Rows {
 public:
  /// `overlay` lies on the rows of `removals`. Both outlive this object.
  WriteGuard(Rows& overlay, const UnfinishedRemovals& removals)
      : below_(overlay), removals_(removals) {}

  /// 0 = the overlay may be written. A command that found only such deadlines waits too.
  std::uint64_t awaited_job() const { return job_ != 0 || has_written_ ? job_ : skipped_job_; }

  std::optional<std::string_view> get(std::string_view key) const override;
  void scan(std::string_view from, Visitor visit) const override {
    scan_prefix_from({}, from, visit);
  }
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override;
  void put(std::string_view key, std::string_view row) override;
  /// Commands read an object before they erase it.
  void erase(std::string_view key) override { below_.erase(key); }

 private:
  void meet(std::string_view key, std::string_view row) const;

  Rows& below_;
  const UnfinishedRemovals& removals_;
  mutable std::uint64_t job_ = 0;
  mutable std::uint64_t skipped_job_ = 0;
  mutable std::size_t skips_left_ = 8192;  ///< After that, a scan ends at such a deadline.
  bool has_written_ = false;
};

}  // namespace conclave::daemon
