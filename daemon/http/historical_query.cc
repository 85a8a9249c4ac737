#include "daemon/http/historical_query.h"

#include <re2/re2.h>

#include <string>

#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/utc.h"
#include "daemon/read/history_read.h"
#include "daemon/request/write.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

namespace {

/// Normalizes common timestamp variants to RFC 3339: a space for T, no seconds, an offset without a
/// colon, and a + that URL decoding has turned into a space.
std::string as_rfc_3339(std::string_view text) {
  static const RE2 spelling(
      R"((\d{4}-\d\d-\d\d)[Tt ](\d\d:\d\d)(:\d\d(?:\.\d+)?)?(?:[Zz]|([-+ ])(\d\d):?(\d\d)))");
  std::string date, minute, second, sign, hours, minutes;
  if (!RE2::FullMatch(std::string(text), spelling, &date, &minute, &second, &sign, &hours,
                      &minutes)) {
    return std::string(text);
  }
  const std::string zone = sign.empty() ? "Z" : (sign == "-" ? "-" : "+") + hours + ":" + minutes;
  return date + "T" + minute + (second.empty() ? ":00" : second) + zone;
}

}  // namespace

Result<PointInTime> parse_point_in_time(std::string_view text, Nanos now) {
  if (const auto revision = parse_u64(text)) return PointInTime{.revision = *revision};
  if (text.starts_with('-')) {
    const auto ago = parse_duration_with_days(text);
    if (ago) return PointInTime{.unix_ms = to_unix_ms(now + *ago)};
  } else if (const auto time = parse_utc(as_rfc_3339(text))) {
    return PointInTime{.unix_ms = to_unix_ms(*time)};
  }
  return refuse(in_quotes(text) +
                " is not a valid point in time: use a revision like 4711, a time like "
                "2026-03-01T10:00:00Z, or -10m for ten minutes ago");
}

Result<std::optional<PointInTime>> point_of(const ServerContext& context,
                                            const api::Request& request, std::string_view name) {
  const auto text = request.parameter(name);
  if (!text) return std::nullopt;
  return parse_point_in_time(*text, context.clock.wall_now());
}

bool compare_revisions(const PermittedRows& rows, const History& history, std::uint64_t from,
                       std::uint64_t to, FunctionRef<bool(const api::KeyDifference&)> visit) {
  const RowsAtRevision first(history, from);
  const RowsAtRevision second(history, to);
  return rows.evaluate_on(first, [&](const PermittedRows& before) {
    return rows.evaluate_on(second, [&](const PermittedRows& after) {
      visit_differences(before, after, history.keys(), visit);
      return !first.lacks_values() && !second.lacks_values();
    });
  });
}

Evaluation gone(std::string text, ListOutput& output) {
  output.clear();
  output.text() = std::move(text) + "\n";
  return {.form = Form::gone_text};
}

}  // namespace conclave::daemon
