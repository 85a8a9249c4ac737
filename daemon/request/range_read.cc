#include "daemon/request/range_read.h"

#include <fmt/format.h>
#include <string>
#include <utility>

#include "api/model/record.h"
#include "daemon/request/point_in_time.h"
#include "daemon/request/read.h"
#include "daemon/tables/kv.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {
namespace {

RangeResult collect_range(const PermittedRows& rows, const RangeRequest& request) {
  const KeyRange& range = request.range;
  RangeResult result;
  const auto add = [&](const KvView& entry) {
    if (!range.contains(entry.key)) return false;
    result.has_more = result.entries.size() == request.limit;
    if (!result.has_more) result.entries.push_back(to_entry(entry));
    return !result.has_more;
  };
  // visit_kv() starts after a key, so the first key is looked up separately.
  if (const auto first = find_kv(rows, range.begin); first && !add(*first)) return result;
  visit_kv(rows, range.prefix(), add, range.begin);
  return result;
}

Result<RangeResult> evaluate_range(const PermittedRows& rows, const RangeRequest& request) {
  if (request.revision == 0) {
    RangeResult result = collect_range(rows, request);
    result.revision = read_meta(rows.all()).revision;
    return result;
  }
  const History history(rows.all(), request.range.prefix());
  CONCLAVE_TRY(PointInTime{.revision = request.revision}.find(history));
  const RowsAtRevision then(history, request.revision);
  RangeResult result = rows.evaluate_on(
      then, [&](const PermittedRows& permitted) { return collect_range(permitted, request); });
  if (then.lacks_values()) {
    return fail(ErrorCode::bad_request, Reason::compacted,
                "the history has no values for these keys");
  }
  result.revision = request.revision;
  return result;
}

}  // namespace

Task<Result<RangeResult>> read_range(AccessContext* context, const Requester* requester,
                                     RangeRequest request) {
  CONCLAVE_CO_TRY(co_await await_barrier(context, requester, request.options));
  std::string identity =
      fmt::format("range {} {} {} {}{}", request.revision, request.limit,
                  request.range.begin.size(), request.range.begin, request.range.end);
  // A large read runs on another thread, so the result comes back serialized.
  const auto found = co_await evaluate_anywhere(
      context, requester, std::move(identity),
      [request](const PermittedRows& rows, ListOutput& output) -> Evaluation {
        auto result = evaluate_range(rows, request);
        if (!result) return Evaluation::refused(std::move(result).error());
        output.text() = api::encode_record(*result);
        return {.index = result->revision, .form = Form::binary};
      });
  if (found->error) co_return std::unexpected(*found->error);
  co_return api::decode_record<RangeResult>(*found->body.text);
}

}  // namespace conclave::daemon
