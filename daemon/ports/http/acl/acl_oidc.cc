// The endpoints of an OIDC browser login. The first returns the issuer's login URL, and the second
// exchanges the authorization code for a token.

#include <chrono>
#include <string>
#include <utility>

#include "api/codec/writer.h"
#include "daemon/ports/http/acl/acl_requests.h"
#include "daemon/ports/http/handlers.h"
#include "daemon/services/acl/oidc_login.h"

namespace conclave::daemon {

namespace {

constexpr std::string_view oidc_decoding = "Failed to decode request body";

}  // namespace

Task<api::Response> acl::begin_oidc(ServerContext* context, Requester requester,
                                    api::Request request, std::string) {
  if (!context->settings->acl.enabled) co_return co_await disabled(context, {}, {}, {});
  auto body = read_acl_body<AuthUrlBody>(oidc_decoding, request.body);
  if (!body) co_return api::error_response(body.error());
  const auto url = co_await begin_oidc_login(context, std::move(requester), std::move(*body));
  if (!url) co_return api::error_response(url.error());
  std::string json;
  api::JsonObject(json).add("AuthURL", *url).end();
  co_return api::json_response(std::move(json));
}

Task<api::Response> acl::finish_oidc(ServerContext* context, Requester requester,
                                     api::Request request, std::string) {
  if (!context->settings->acl.enabled) co_return co_await disabled(context, {}, {}, {});
  auto body = read_acl_body<CallbackBody>(oidc_decoding, request.body);
  if (!body) co_return api::error_response(body.error());
  const auto token = co_await finish_oidc_login(context, std::move(requester), std::move(*body));
  if (!token) co_return api::error_response(token.error());
  co_return api::json_response(acl_json(*token, reveal_secret(*context, *token)));
}

}  // namespace conclave::daemon
