#pragma once

/// Every option of a Range request: filters, sorting, limit and count, in bounded memory.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "daemon/core/store/rows.h"
#include "daemon/core/tables/etcd/keyspace.h"

namespace conclave::daemon::etcd {

/// A sort keeps at most so many bytes. If the result is larger, it reads the range several times.
inline constexpr std::size_t sort_bytes_max = 32 << 20;

struct RangeTotals {
  std::int64_t count = 0;
  bool more = false;
};

bool is_in_key_order(const RangeRequest& range);
bool has_filters(const RangeRequest& range);

/// Calls `emit` for the keys of the response. `known_count` saves a range with a limit from reading
/// on beyond it. The request's revision is ignored: the keys are those at `at`.
RangeTotals read_range(const ReadRows& rows, const Summary& summary, const RangeRequest& range,
                       Place at, std::optional<std::int64_t> known_count,
                       FunctionRef<void(const KeyValueView&)> emit,
                       std::size_t sort_bytes = sort_bytes_max);

}  // namespace conclave::daemon::etcd
