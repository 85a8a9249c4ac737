#include "daemon/ports/http/views/obstacle_view.h"

#include <string>

#include "api/codec/writer.h"
#include "api/rest/respond.h"
#include "daemon/core/request/obstacles.h"
#include "daemon/core/request/read.h"
#include "daemon/ports/http/read.h"

namespace conclave::daemon {

Task<api::Response> obstacle_view::list(ServerContext* context, Requester requester,
                                        api::Request request, std::string) {
  const std::string name(request.parameter("name").value_or(""));
  if (name.empty()) co_return api::error_response({ErrorCode::bad_request, "Missing ?name"});
  const auto options = read_options(request, *context->settings);
  if (!options) co_return api::error_response(options.error());
  const auto barrier = co_await await_barrier(context, &requester, *options);
  if (!barrier) co_return api::error_response(barrier.error());
  const auto found = find_obstacles(*context, requester, name);
  co_return found ? api::json_response(api::to_json(*found)) : api::error_response(found.error());
}

}  // namespace conclave::daemon
