#pragma once

/// Reads of KV history: a key's versions, and the differences between two states.

#include <cstdint>
#include <string_view>

#include "api/model/history_report.h"
#include "daemon/core/store/rows.h"
#include "daemon/core/tables/history/history.h"

namespace conclave::daemon {

/// Visits the versions of the key history.keys() that were written before revision `before` (0 =
/// all), newest first, until the visitor returns false. The last one may be older than the retained
/// history; its author and time are then unknown. Requires: `before` is 0 or a retained revision.
void visit_versions(const History& history, std::uint64_t before,
                    FunctionRef<bool(const api::KeyVersion&)> visit);

/// Visits, in key order, the keys below `prefix` whose value or flags differ between two states or
/// that exist in only one, until the visitor returns false. Memory use is bounded.
void visit_differences(const ReadRows& from, const ReadRows& to, std::string_view prefix,
                       FunctionRef<bool(const api::KeyDifference&)> visit);

}  // namespace conclave::daemon
