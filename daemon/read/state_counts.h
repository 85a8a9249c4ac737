#pragma once

/// How much there is of everything, for the gauges that dashboards of Consul read.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "daemon/store/rows.h"
#include "daemon/tables/once.h"

namespace conclave::daemon {

struct StateCounts {
  std::uint64_t kv_entries = 0;
  std::uint64_t nodes = 0;
  std::uint64_t services = 0;  ///< Different names.
  std::uint64_t service_instances = 0;
  std::uint64_t sessions = 0;
  std::uint64_t servers = 0;  ///< Members that have not left, failed ones included.
  std::uint64_t clients = 0;
  /// "passing", "warning", "critical": all three are there.
  std::map<std::string, std::uint64_t, std::less<>> checks;
  std::vector<OnceRow> once_jobs;  ///< Without their runs.

  friend bool operator==(const StateCounts&, const StateCounts&) = default;
};

/// `rows_in_all`: how many rows that same state has. Keys may be many and large, so they are not
/// read: they are what the other tables leave of all rows.
StateCounts count_state(const ReadRows& rows, std::uint64_t rows_in_all);

}  // namespace conclave::daemon
