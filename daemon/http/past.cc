#include "daemon/http/past.h"

#include <string>

#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/utc.h"
#include "daemon/access/write.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

Result<PointInTime> PointInTime::parse(std::string_view text, Nanos now) {
  if (const auto revision = parse_u64(text)) return PointInTime{.revision = *revision};
  if (text.starts_with('-')) {
    const auto ago = parse_duration(text);
    if (ago) return PointInTime{.unix_ms = to_unix_ms(now + *ago)};
  } else if (const auto time = parse_utc(text)) {
    return PointInTime{.unix_ms = to_unix_ms(*time)};
  }
  return refuse(in_quotes(text) +
                " is no point in time: it takes a revision like 4711, a time like "
                "2026-03-01T10:00:00Z, or -10m for ten minutes ago");
}

Result<std::uint64_t> PointInTime::find(const KeptPast& kept) const {
  if (kept.meta().feature_level < history_level) {
    return refuse(
        "nothing of the past was kept so far; from now on it is, if every server has a version "
        "that can");
  }
  if (unix_ms) return kept.revision_at(*unix_ms);
  CONCLAVE_TRY(kept.check(revision));
  return revision;
}

Task<void> begin_history(ServerContext* context) {
  if (read_meta(whole_state(*context).rows()).feature_level >= catalog_versions_level) co_return;
  (void)co_await commit_as_server(context, {.body = SetHistory::demand()});
}

Evaluation gone(std::string text, ListOutput& output) {
  output.clear();
  output.text() = std::move(text) + "\n";
  return {.form = Form::gone_text};
}

}  // namespace conclave::daemon
