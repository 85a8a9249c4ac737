#include <string>
#include <utility>

#include "api/codec/writer.h"
#include "api/rest/respond.h"
#include "daemon/http/handlers.h"
#include "daemon/problems/monitor.h"
#include "daemon/request/authorization/permissions.h"
#include "daemon/request/path.h"

namespace conclave::daemon {

/// Any server answers, also without a leader.
Task<api::Response> servers::list_problems(ServerContext* context, Requester requester,
                                           api::Request, std::string) {
  if (context->problems == nullptr) {
    co_return api::error_response(Error{ErrorCode::not_found, "no problems are examined"});
  }
  auto report = co_await context->problems->report();
  if (!report) co_return api::error_response(report.error());
  api::SharedGrant grant = api::unlimited_grant();
  if (context->settings->acl.enabled) {
    const auto resolve = [&]() -> Result<void> {
      grant = nullptr;
      CONCLAVE_TRY_ASSIGN(const CachedGrant cached, grant_now(*context, requester));
      grant = cached.grant;
      return {};
    };
    // Without a leader, an unknown token may only be new. Its client sees the public problems.
    if (!resolve() && !report->leader.empty()) {
      const auto resolved = co_await authorize(context, &requester, resolve);
      if (!resolved) co_return api::error_response(resolved.error());
    }
  }
  co_return api::json_response(api::to_json(problems::visible_to(grant.get(), std::move(*report))));
}

}  // namespace conclave::daemon
