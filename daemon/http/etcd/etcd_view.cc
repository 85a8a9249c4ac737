// /v1/etcd: a read-only view of the etcd keyspace, for the web interface and the command line.
// Keys are arbitrary bytes, so they are parameters and not parts of the path.

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "api/codec/writer.h"
#include "api/etcd/reports.h"
#include "api/rest/respond.h"
#include "base/core/text.h"
#include "daemon/access/cluster_state.h"
#include "daemon/http/handlers.h"
#include "daemon/http/parameters.h"
#include "daemon/http/read.h"
#include "daemon/keyspace/browsing.h"
#include "daemon/members/operations.h"

namespace conclave::daemon {
namespace {

constexpr std::size_t etcd_page_default = 100;
constexpr std::size_t etcd_page_max = 1000;

Result<etcd::KeyPaging> etcd_paging(const api::Request& request) {
  const auto given = request.parameter("limit");
  const std::uint64_t limit = given ? parse_u64(*given).value_or(0) : etcd_page_default;
  if (limit == 0 || limit > etcd_page_max)
    return invalid_value("limit", "it must be a number from 1 to 1000");
  return etcd::KeyPaging{text_of(request, "after"), limit};
}

Result<std::int64_t> parse_etcd_lease(std::string_view text) {
  std::uint64_t id = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, id, 16);
  if (parsed.ec != std::errc() || parsed.ptr != end)
    return fail(ErrorCode::bad_request, "A lease id must be 1 to 16 hexadecimal digits");
  return static_cast<std::int64_t>(id);
}

Task<Result<ReadBarrier>> await_etcd_barrier(ServerContext* context, const Requester* requester,
                                             const api::Request* request) {
  auto options = read_options(*request, *context->settings);
  if (!options) co_return std::unexpected(options.error());
  options->cached = false;
  co_return co_await await_barrier(context, requester, std::move(*options));
}

template <class Report>
api::Response etcd_response(const ServerContext& context, const ReadBarrier& barrier,
                            const Result<Report>& report) {
  if (!report) return api::error_response(report.error());
  Evaluation found{.index = current_revision(context)};
  if constexpr (requires { report->has_value(); }) {
    if (!report->has_value()) found.form = Form::missing;
  }
  return make_response(found, found.form == Form::json ? api::to_json(*report) : "", barrier, {});
}

}  // namespace

Task<api::Response> etcd_view::status(ServerContext* context, Requester requester,
                                      api::Request request, std::string) {
  const auto barrier = co_await await_etcd_barrier(context, &requester, &request);
  if (!barrier) co_return api::error_response(barrier.error());
  const RaftConfigurationView view = co_await context->cluster.raft_configuration();
  std::vector<api::etcd::ServerReport> all;
  all.reserve(view.servers.size());
  for (const RaftServerView& server : view.servers) all.push_back({server.id, server.name});
  co_return etcd_response(*context, *barrier,
                          etcd::report_status(*context->keyspace, requester, std::move(all)));
}

Task<api::Response> etcd_view::keys(ServerContext* context, Requester requester,
                                    api::Request request, std::string) {
  const auto paging = etcd_paging(request);
  if (!paging) co_return api::error_response(paging.error());
  const auto barrier = co_await await_etcd_barrier(context, &requester, &request);
  if (!barrier) co_return api::error_response(barrier.error());
  const auto page = co_await etcd::browse_keys(context->keyspace, std::move(requester),
                                               text_of(request, "prefix"), *paging);
  co_return etcd_response(*context, *barrier, page);
}

Task<api::Response> etcd_view::key(ServerContext* context, Requester requester,
                                   api::Request request, std::string) {
  const std::string name = text_of(request, "key");
  if (name.empty()) co_return api::error_response({ErrorCode::bad_request, "Missing ?key"});
  const auto barrier = co_await await_etcd_barrier(context, &requester, &request);
  if (!barrier) co_return api::error_response(barrier.error());
  const auto found = co_await etcd::browse_key(context->keyspace, std::move(requester), name);
  co_return etcd_response(*context, *barrier, found);
}

Task<api::Response> etcd_view::leases(ServerContext* context, Requester requester,
                                      api::Request request, std::string) {
  const auto paging = etcd_paging(request);
  if (!paging) co_return api::error_response(paging.error());
  const auto after = parse_etcd_lease(paging->after.empty() ? "0" : paging->after);
  if (!after) co_return api::error_response(after.error());
  const auto barrier = co_await await_etcd_barrier(context, &requester, &request);
  if (!barrier) co_return api::error_response(barrier.error());
  const auto page =
      co_await etcd::browse_leases(context->keyspace, std::move(requester), *after, paging->limit);
  co_return etcd_response(*context, *barrier, page);
}

Task<api::Response> etcd_view::lease(ServerContext* context, Requester requester,
                                     api::Request request, std::string rest) {
  const auto paging = etcd_paging(request);
  if (!paging) co_return api::error_response(paging.error());
  const auto id = parse_etcd_lease(rest);
  if (!id) co_return api::error_response(id.error());
  const auto barrier = co_await await_etcd_barrier(context, &requester, &request);
  if (!barrier) co_return api::error_response(barrier.error());
  const auto found =
      co_await etcd::browse_lease(context->keyspace, std::move(requester), *id, *paging);
  co_return etcd_response(*context, *barrier, found);
}

}  // namespace conclave::daemon
