#pragma once

/// The table of jobs that run once in each period. daemon/state/locks/once.h has their rules.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/field.h"
#include "api/model/once.h"
#include "base/core/duration.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

struct RunRow {
  std::uint64_t fence = 0;      ///< Fencing token of the run's hold on the job's lock.
  std::uint64_t period_ms = 0;  ///< Unix time at which the run's period begins.
  std::string host;
  Nanos began{};  ///< This and `ended` are Unix times by the leader's clock.
  Nanos ended{};
  std::optional<std::uint64_t> exit_code;  ///< nullopt: no end was reported.

  friend bool operator==(const RunRow&, const RunRow&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "Fence", &RunRow::fence), field(2, "Period", &RunRow::period_ms),
        field(3, "Host", &RunRow::host),   field(4, "Began", &RunRow::began),
        field(5, "Ended", &RunRow::ended), field(6, "ExitCode", &RunRow::exit_code)};
  }
};

struct OnceRow {
  std::string name;
  std::uint64_t per_ms = 0;  ///< Period length, as given by the latest run.
  /// Unix time at which the first period after the last success begins. If no run has succeeded,
  /// the start of the first run's period.
  std::uint64_t due_ms = 0;
  std::vector<RunRow> runs;  ///< The latest ones, oldest first; never empty.

  /// The number of consecutive periods without a successful run that have ended by `now_ms`.
  std::uint64_t missed(std::uint64_t now_ms) const {
    return now_ms < due_ms ? 0 : (now_ms - due_ms) / per_ms;
  }

  friend bool operator==(const OnceRow&, const OnceRow&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(1, "Name", &OnceRow::name), field(2, "Per", &OnceRow::per_ms),
                           field(3, "Due", &OnceRow::due_ms), field(4, "Runs", &OnceRow::runs)};
  }
};

std::string once_key(std::string_view job);
std::optional<OnceRow> find_once_job(const ReadRows& rows, std::string_view job);
/// Visits all jobs in name order. Very long names may be out of order.
void visit_once_jobs(const ReadRows& rows, FunctionRef<bool(const OnceRow&)> visit);
/// One of api::run_states.
std::string_view state_of(const ReadRows& rows, const OnceRow& job, const RunRow& run);

}  // namespace conclave::daemon
