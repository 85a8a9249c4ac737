#pragma once

/// `?at=`: any read of keys, the catalog or health, of the state as it was then.

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "api/http/message.h"
#include "api/model/history_report.h"
#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/access/point_in_time.h"
#include "daemon/access/read.h"
#include "daemon/http/context.h"
#include "daemon/tables/history/history.h"

namespace conclave::daemon {

/// "4711", "2026-03-01T10:00:00Z" or "-10m", ten minutes ago. `now`: Unix time.
Result<PointInTime> parse_point_in_time(std::string_view text, Nanos now);

/// That of the parameter; nullopt without it.
Result<std::optional<PointInTime>> point_of(const ServerContext& context,
                                            const api::Request& request, std::string_view name);

/// Visits the keys that differ between two revisions. False: values that it needed are not kept.
bool compare_revisions(const PermittedRows& rows, const History& kept, std::uint64_t from,
                       std::uint64_t to, FunctionRef<bool(const api::KeyDifference&)> visit);

inline constexpr const char* values_not_kept = "the values of these keys are not kept";

/// The sentence that says why there is no answer, as what was found, instead of all that was
/// written to the output.
Evaluation gone(std::string text, ListOutput& output);

/// A query, asked of the past. Its index is the revision that was read. One about keys says with
/// keys() what all of them begin with.
template <class Query>
struct HistoricalQuery {
  static constexpr auto style = Query::style;
  static constexpr bool is_kept = requires { requires Query::is_kept; };
  Query query;
  PointInTime at;

  /// A time like -10m is another revision in a moment.
  bool may_be_kept() const { return !at.unix_ms; }
  Interest interest() const { return {}; }
  /// Network coordinates are those of now.
  std::vector<Topic> unwatched() const {
    if constexpr (requires { query.unwatched(); }) return query.unwatched();
    return {};
  }
  Evaluation operator()(const PermittedRows& rows, ListOutput& output) const {
    std::string_view keys;
    if constexpr (requires { query.keys(); }) keys = query.keys();
    const History kept(rows.all(), keys);
    const auto revision = at.find(kept);
    if (!revision) return gone(revision.error().message, output);
    const RowsAtRevision past(kept, *revision);
    Evaluation found =
        rows.ask_of(past, [&](const PermittedRows& permitted) { return query(permitted, output); });
    if (past.lacks_values()) return gone(values_not_kept, output);
    found.index = *revision;
    return found;
  }
};

/// What is remembered of services belongs to the present.
template <class Query>
HistoricalQuery<Query> historical_query(Query query, PointInTime at) {
  if constexpr (requires { query.known; }) query.known = nullptr;
  return {std::move(query), at};
}

}  // namespace conclave::daemon
