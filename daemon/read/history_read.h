#pragma once

/// The past of keys: their versions, and what differs between two states.

#include <cstdint>
#include <string_view>

#include "api/model/history_report.h"
#include "daemon/store/rows.h"
#include "daemon/tables/history/history.h"

namespace conclave::daemon {

/// The versions of the key kept.keys(), newest first, that were made before revision `before` (0 =
/// all), until the visitor returns false. The last one may be older than what is kept: then it is
/// not known who made it and when. Requires: `before` is 0 or a revision that is kept.
void visit_versions(const History& kept, std::uint64_t before,
                    FunctionRef<bool(const api::KeyVersion&)> visit);

/// The keys below `prefix` whose value or flags differ between two states, or that exist in one of
/// them only, by name, until the visitor returns false. Takes little memory however many they are.
void visit_differences(const ReadRows& from, const ReadRows& to, std::string_view prefix,
                       FunctionRef<bool(const api::KeyDifference&)> visit);

}  // namespace conclave::daemon
