#include "daemon/ports/http/lock_calls.h"

#include <chrono>
#include <string>
#include <utility>

#include "api/model/record.h"
#include "daemon/core/request/cluster_state.h"
#include "daemon/ports/http/read.h"
#include "daemon/ports/http/routes.h"
#include "daemon/services/locks/connection_leases.h"
#include "daemon/services/locks/holds.h"

namespace conclave::daemon {
namespace {

using api::LockHold;

struct ReadHoldState : WatchHold {
  static constexpr ReadStyle style{};
};

api::Response answer_text(const Result<std::string>& text) {
  return text ? api::text_response(200, *text) : api::error_response(text.error());
}

api::Response answer_whether(const Result<bool>& is_so) {
  return is_so ? api::json_response(*is_so ? "true" : "false") : api::error_response(is_so.error());
}

Task<api::Response> open_for_agent(ServerContext* context, Requester, api::Request, std::string) {
  if (current_feature_level(*context) < release_0_3_level)
    co_return api::text_response(404, "the feature level is too low");
  co_return answer_text(co_await open_connection_lease(context));
}

Task<api::Response> renew_for_agent(ServerContext* context, Requester, api::Request request,
                                    std::string) {
  co_return answer_whether(co_await renew_lease_for_agent(context, std::move(request.body)));
}

Task<api::Response> watch_for_agent(ServerContext* context, Requester requester,
                                    api::Request request, std::string) {
  auto hold = api::decode_record<LockHold>(request.body);
  if (!hold) return refused(ErrorCode::bad_request, hold.error().message);
  // Queries for different holds must have different identities.
  request.query.push_back({"hold", request.body});
  return serve_read(context, std::move(requester), std::move(request),
                    ReadHoldState{{std::move(*hold)}});
}

Task<api::Response> confirm_for_agent(ServerContext* context, Requester requester,
                                      api::Request request, std::string) {
  auto hold = api::decode_record<LockHold>(request.body);
  if (!hold) co_return api::text_response(400, hold.error().message);
  co_return answer_whether(co_await confirm_hold(context, requester, std::move(*hold)));
}

Task<api::Response> release_for_agent(ServerContext* context, Requester requester,
                                      api::Request request, std::string) {
  auto hold = api::decode_record<LockHold>(request.body);
  if (!hold || hold->number == 0)
    co_return api::text_response(400, "the request does not identify a held lock");
  co_return answer_text(co_await release_hold_for_agent(context, &requester, std::move(*hold)));
}

constexpr Endpoint lock_call_endpoints[] = {
    {{api::Method::put, api::open_lease_path}, open_for_agent},
    {{api::Method::put, api::renew_lease_path}, renew_for_agent},
    {{api::Method::get, api::watch_hold_path}, watch_for_agent},
    {{api::Method::put, api::confirm_hold_path}, confirm_for_agent},
    {{api::Method::put, api::release_hold_path}, release_for_agent},
};

}  // namespace

api::ConnectionLocks& connection_locks_of(ServerContext& context) {
  if (context.connection_locks == nullptr) {
    context.connection_locks =
        std::make_shared<api::ConnectionLocks>(context.loop, context.clock, lease_calls(context));
  }
  return *context.connection_locks;
}

void add_lock_call_routes(api::Router& router, ServerContext& context) {
  add_endpoints(router, context, lock_call_endpoints);
}

}  // namespace conclave::daemon
