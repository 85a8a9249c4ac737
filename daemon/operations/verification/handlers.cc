// Endpoints of replica verification. Any server answers, from its own state.

#include <functional>
#include <string>
#include <utility>

#include "api/codec/writer.h"
#include "api/rest/respond.h"
#include "daemon/core/request/cluster_state.h"
#include "daemon/core/request/read.h"
#include "daemon/core/request/write.h"
#include "daemon/operations/verification/report.h"
#include "daemon/operations/verification/verifier.h"
#include "daemon/ports/http/parameters.h"
#include "daemon/ports/http/routes.h"

namespace conclave::daemon {
namespace {

api::Response verification_response(const Verifier& verifier, ServerContext& context,
                                    const Requester& requester) {
  const auto state = read_verification_state(context, requester);
  if (!state) return api::error_response(state.error());
  // Such a token can download the whole state anyway.
  const auto may_read_all =
      check_permission(context, requester, api::Resource::acl, api::Level::write);
  ReportSetting setting{.now = context.clock.wall_now(),
                        .is_available = current_feature_level(context) >= release_0_3_level,
                        .shows_keys = may_read_all.has_value()};
  setting.interval = verifier.interval();
  setting.percent = verifier.percent();
  return api::json_response(api::to_json(verification_report(*state, setting)));
}

Task<api::Response> get_verification(const Verifier* verifier, ServerContext* context,
                                     Requester requester, api::Request request, std::string) {
  const auto options = read_options(request, *context->settings);
  if (!options) co_return api::error_response(options.error());
  const auto barrier = co_await await_barrier(context, &requester, *options);
  if (!barrier) co_return api::error_response(barrier.error());
  co_return verification_response(*verifier, *context, requester);
}

/// The response names the verification as `Running`, or as `Last` if it has ended already.
Task<api::Response> request_verification(const Verifier* verifier, ServerContext* context,
                                         Requester requester, api::Request, std::string) {
  auto barrier = co_await await_barrier(context, &requester, api::ReadOptions{});
  if (!barrier) co_return api::error_response(barrier.error());
  if (current_feature_level(*context) < release_0_3_level) {
    // A check must not take away the option to downgrade.
    co_return api::text_response(409,
                                 "verification needs feature level 8: upgrade all servers, then "
                                 "run `conclave operator feature-level -raise`");
  }
  Command command{.body = ChangeVerification{.verb = VerificationVerb::begin},
                  .request_id = server_request_id()};
  const auto outcome = co_await commit(context, &requester, std::move(command));
  if (!outcome) co_return api::error_response(outcome.error());
  barrier = co_await await_barrier(context, &requester, api::ReadOptions{});
  if (!barrier) co_return api::error_response(barrier.error());
  co_return verification_response(*verifier, *context, requester);
}

}  // namespace

void Verifier::add_routes(api::Router& router, ServerContext& front) {
  add_endpoint(router, front, {api::Method::get, "/v1/operator/verification"},
               std::bind_front(get_verification, this));
  add_endpoint(router, front, {api::Method::put, "/v1/operator/verification"},
               std::bind_front(request_verification, this));
}

}  // namespace conclave::daemon
