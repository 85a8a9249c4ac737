#pragma once

/// Object counts of the state, for the gauges that Consul dashboards read.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "daemon/core/store/rows.h"
#include "daemon/core/tables/once.h"

namespace conclave::daemon {

struct StateCounts {
  std::uint64_t kv_entries = 0;
  std::uint64_t nodes = 0;
  std::uint64_t services = 0;  ///< Distinct service names.
  std::uint64_t service_instances = 0;
  std::uint64_t sessions = 0;
  std::uint64_t servers = 0;  ///< Members that have not left, failed ones included.
  std::uint64_t clients = 0;
  /// Check counts by status. Always has "passing", "warning" and "critical".
  std::map<std::string, std::uint64_t, std::less<>> checks;
  std::vector<OnceRow> once_jobs;  ///< Without their runs.

  friend bool operator==(const StateCounts&, const StateCounts&) = default;
};

/// `rows_in_all`: the state's total row count. KV entries can be many and large, so they are not
/// scanned: their count is the total minus the rows of all other tables.
StateCounts count_state(const ReadRows& rows, std::uint64_t rows_in_all);

}  // namespace conclave::daemon
