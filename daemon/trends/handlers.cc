#include <string>
#include <utility>
#include <vector>

#include "api/codec/writer.h"
#include "api/model/trends.h"
#include "api/rest/respond.h"
#include "daemon/http/handlers.h"
#include "daemon/trends/trends.h"

namespace conclave::daemon {

/// Any server answers, also without a leader.
Task<api::Response> servers::recent_metrics(ServerContext* context, Requester, api::Request,
                                            std::string) {
  if (context->trends == nullptr) {
    co_return api::error_response(Error{ErrorCode::not_found, "no recent metrics are kept"});
  }
  const RaftConfigurationView view = co_await context->cluster.raft_configuration();
  std::vector<Trends::Server> all;
  all.reserve(view.servers.size());
  for (const RaftServerView& server : view.servers) all.push_back({server.name, server.address});
  const api::RecentMetrics report = co_await context->trends->collect(std::move(all));
  co_return api::json_response(api::to_json(report));
}

}  // namespace conclave::daemon
