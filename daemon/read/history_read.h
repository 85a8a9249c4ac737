#pragma once

/// The past of keys: their versions, and what differs between two states.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "api/model/past.h"
#include "daemon/store/rows.h"
#include "daemon/tables/past.h"

namespace conclave::daemon {

/// The versions of the key kept.keys(), newest first, that were made before revision `before` (0 =
/// all), until the visitor returns false. The last one may be older than what is kept: then it is
/// not known who made it and when. Requires: `before` is 0 or a revision that is kept.
void visit_versions(const KeptPast& kept, std::uint64_t before,
                    FunctionRef<bool(const api::KeyVersion&)> visit);

/// The keys below `prefix` whose value or flags differ between the state of a revision (`from`) and
/// a later one (`to`), or that exist in one of them only, by name.
std::map<std::string, api::KeyDifference> differences(const ReadRows& from, const ReadRows& to,
                                                      std::string_view prefix,
                                                      std::uint64_t from_revision);

}  // namespace conclave::daemon
