#include "daemon/acl/oidc_login.h"

#include <chrono>
#include <utility>

#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/run/random.h"
#include "daemon/acl/auth_methods.h"
#include "daemon/acl/auth_servers.h"
#include "daemon/acl/oidc.h"

namespace conclave::daemon {
namespace {

/// How long the user has to complete a login.
constexpr std::chrono::minutes login_time(10);

/// An OIDC auth method with its parsed configuration and issuer metadata.
struct OidcMethod {
  api::AclAuthMethod method;
  api::JwtConfig config;
  OidcIssuer issuer;
};

Task<Result<OidcMethod>> wait_for_oidc_method(AccessContext* context, const Requester* requester,
                                              std::string name) {
  OidcMethod found;
  auto method = co_await wait_for_auth_method(context, requester, std::move(name));
  if (!method) co_return std::unexpected(method.error());
  found.method = std::move(*method);
  if (found.method.type != "oidc") {
    co_return refuse("auth method " + in_quotes(found.method.name) + " is not of type \"oidc\"");
  }
  const auto json = config_of(*context, found.method);
  if (!json) co_return std::unexpected(json.error());
  auto config = api::read_jwt_config(*json, "oidc");
  if (!config) co_return std::unexpected(config.error());
  found.config = std::move(*config);
  const std::string& url = found.config.discovery_url;
  const auto document =
      co_await auth_servers(*context).cached(discovery_address(url), found.config.server_ca);
  if (!document) co_return std::unexpected(document.error());
  auto issuer = read_issuer(*document, url);
  if (!issuer) co_return std::unexpected(issuer.error());
  found.issuer = std::move(*issuer);
  if (found.issuer.authorization_url.empty() || found.issuer.token_url.empty()) {
    co_return fail(ErrorCode::failed, "oidc: the issuer does not support browser logins");
  }
  co_return found;
}

/// Exchanges an authorization code for the issuer's ID token.
Task<Result<std::string>> exchange_code(AccessContext* context, const OidcMethod* by,
                                        const CodeLogin* login, std::string code) {
  // An issuer expects the client secret in either the header or the body, so try both.
  Result<api::JsonValue> answer;
  for (const ClientSecretIn place : {ClientSecretIn::header, ClientSecretIn::body}) {
    answer = co_await auth_servers(*context).ask(
        code_exchange(by->config, by->issuer, *login, code, place), by->config.server_ca);
    if (answer) break;
  }
  if (!answer) co_return std::unexpected(answer.error());
  const api::JsonValue* token = answer->find_exact("id_token");
  if (token == nullptr || token->if_string() == nullptr) {
    co_return fail(ErrorCode::failed, "oidc: the issuer returned no id_token");
  }
  co_return *token->if_string();
}

Task<Result<api::LoginIdentity>> identify_by_code(AccessContext* context, const OidcMethod* by,
                                                  const CodeLogin* login, std::string code) {
  const auto jwt = co_await exchange_code(context, by, login, std::move(code));
  if (!jwt) co_return std::unexpected(jwt.error());
  auto config = co_await with_fetched_keys(context, by->config, *jwt);
  if (!config) co_return std::unexpected(config.error());
  config->nonce = login->nonce;
  auto said = api::verify_jwt(*config, *jwt, context->clock.wall_now());
  if (!said) co_return std::unexpected(said.error());
  co_return std::move(*said);
}

std::int64_t seconds_of(Nanos time) {
  return std::chrono::duration_cast<std::chrono::seconds>(time).count();
}

}  // namespace

Task<Result<std::string>> begin_oidc_login(AccessContext* context, Requester requester,
                                           AuthUrlBody body) {
  requester.token.clear();
  const auto by = co_await wait_for_oidc_method(context, &requester, body.auth_method);
  if (!by) co_return std::unexpected(by.error());
  if (!may_redirect(by->config, body.redirect_url)) {
    co_return fail(ErrorCode::denied,
                   "Permission denied: unauthorized redirect_uri: " + body.redirect_url);
  }
  const Nanos ends = context->clock.wall_now() + login_time;
  const CodeLogin login{.method = by->method.name,
                        .redirect_url = std::move(body.redirect_url),
                        .client_nonce = std::move(body.client_nonce),
                        .nonce = random_uuid(),
                        .verifier = random_uuid() + random_uuid(),
                        .meta = std::move(body.meta),
                        .ends_at = seconds_of(ends)};
  const auto state = seal_login(login, *context->seal);
  if (!state) co_return std::unexpected(state.error());
  co_return authorization_address(by->config, by->issuer, login, *state);
}

Task<Result<api::AclToken>> finish_oidc_login(AccessContext* context, Requester requester,
                                              CallbackBody body) {
  requester.token.clear();
  auto login = open_login(body.state, *context->seal, context->clock.wall_now());
  if (!login) co_return std::unexpected(login.error());
  const bool is_same = equal_ignoring_case(login->method, body.auth_method) &&
                       login->client_nonce == body.client_nonce;
  if (!is_same) {
    co_return fail(ErrorCode::denied, "Permission denied: another client started this login");
  }
  auto by = co_await wait_for_oidc_method(context, &requester, login->method);
  if (!by) co_return std::unexpected(by.error());
  auto identity = co_await identify_by_code(context, &*by, &*login, std::move(body.code));
  if (!identity) co_return std::unexpected(identity.error());
  co_return co_await issue_login_token(context, &requester, std::move(by->method),
                                       std::move(*identity), std::move(login->meta));
}

}  // namespace conclave::daemon
