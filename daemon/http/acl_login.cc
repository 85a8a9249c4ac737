// Logins: from who somebody is to a token.

#include <fmt/format.h>

#include <string>
#include <utility>

#include "api/acl/bind_name.h"
#include "api/acl/built_in.h"
#include "api/acl/login_identity.h"
#include "api/acl/policy_template.h"
#include "api/codec/writer.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/run/random.h"
#include "daemon/access/grants.h"
#include "daemon/access/permissions.h"
#include "daemon/access/read.h"
#include "daemon/http/acl_login.h"
#include "daemon/http/acl_requests.h"
#include "daemon/http/auth_methods.h"
#include "daemon/http/handlers.h"
#include "daemon/tables/acl.h"

namespace conclave::daemon {

namespace {

constexpr std::string_view body_decoding = "Failed to decode request body";

struct LoginBody {
  std::string auth_method;
  std::string bearer_token;
  LoginMeta meta;

  static constexpr auto fields() {
    using B = LoginBody;
    return api::FieldTable{api::field(0, "AuthMethod", &B::auth_method),
                           api::field(0, "BearerToken", &B::bearer_token),
                           api::field(0, "Meta", &B::meta)};
  }
};

/// Adds what a rule gives to the token.
Result<void> bind(const AclView& view, const api::AclBindingRule& rule,
                  const api::BindVariables& variables, api::AclToken& token) {
  if (rule.bind_type == "templated-policy") {
    CONCLAVE_TRY_ASSIGN(token.templated_policies.emplace_back(),
                        api::bind_template(rule, variables));
    return {};
  }
  CONCLAVE_TRY_ASSIGN(const std::string name, api::fill_bind_name(rule.bind_name, variables));
  if (!api::is_bindable(rule.bind_type, name)) {
    return fail(ErrorCode::failed,
                fmt::format("computed {} bind name for bind target is invalid: {}",
                            in_quotes(rule.bind_type), in_quotes(name)));
  }
  if (rule.bind_type == "service") {
    token.service_identities.push_back({.service_name = name, .datacenters = {}});
  } else if (rule.bind_type == "node") {
    token.node_identities.push_back(
        {.node_name = name, .datacenter = view.context.settings->datacenter});
  } else if (rule.bind_type == "policy") {
    const auto policy = find_acl_policy_by_name(view.rows, name);
    if (policy) token.policies.push_back({.id = policy->id, .name = policy->name});
  } else if (const auto role = find_acl_role_by_name(view.rows, name)) {
    token.roles.push_back({.id = role->id, .name = role->name});
  }
  return {};
}

/// What all rules of the method that accept the login give.
Result<void> bind_all(const AclView& view, const api::AclAuthMethod& method,
                      const api::LoginIdentity& identity, api::AclToken& token) {
  Result<void> result;
  const api::BindVariables variables = api::variables_of(identity);
  visit_acl_binding_rules(view.rows, [&](const api::AclBindingRule& rule) {
    if (!equal_ignoring_case(rule.auth_method, method.name)) return true;
    if (selects(rule.selector, identity)) result = bind(view, rule, variables, token);
    return result.has_value();
  });
  if (!result) return result;
  CONCLAVE_TRY(settle_policies(view.rows, token.policies));
  CONCLAVE_TRY(settle_roles(view.rows, token.roles));
  CONCLAVE_TRY(settle_identities(token.service_identities, "token", token.local));
  CONCLAVE_TRY(settle_identities(token.node_identities, "token"));
  return settle_templated_policies(token.templated_policies);
}

bool has_permissions(const api::AclToken& token) {
  return !token.policies.empty() || !token.roles.empty() || !token.service_identities.empty() ||
         !token.node_identities.empty() || !token.templated_policies.empty();
}

std::unexpected<Error> no_method(std::string_view name) {
  return fail(ErrorCode::denied,
              fmt::format("ACL not found: auth method {} not found", in_quotes(name)));
}

/// `method`: as it was when it found out who that is.
Result<WriteAcl> log_in(const AclView& view, const api::AclAuthMethod& method,
                        const api::LoginIdentity& identity, const LoginMeta& meta) {
  const auto now = find_acl_auth_method(view.rows, method.name);
  if (!now) return no_method(method.name);
  if (now->modify_index != method.modify_index) {
    return fail(ErrorCode::unavailable, "the auth method has just been changed: log in again");
  }
  api::AclToken token{.accessor_id = random_uuid(),
                      .description = "token created via login",
                      .local = method.token_locality != "global",
                      .auth_method = method.name,
                      .created_at = view.now};
  CONCLAVE_TRY(bind_all(view, method, identity, token));
  if (!has_permissions(token)) return fail(ErrorCode::denied, "Permission denied");
  if (!meta.empty()) token.description += ": " + api::to_json(meta);
  if (!method.max_token_ttl.empty()) {
    CONCLAVE_TRY_ASSIGN(const Nanos ttl, parse_duration(method.max_token_ttl));
    token.expires_at = view.now + ttl;
  }
  const std::string secret = random_uuid();
  token.secret_hash.data = hash_of_secret(secret);
  CONCLAVE_TRY_ASSIGN(token.sealed_secret.data, view.context.seal->close(secret));
  api::set_hash(token);
  return WriteAcl{.objects = {std::move(token)}};
}

Result<WriteAcl> log_out(const AclView& view) {
  const auto token = live_token(view.rows, view.secret, view.now);
  if (!token) return token_not_found();
  if (token->auth_method.empty()) return fail(ErrorCode::denied, "Permission denied");
  return WriteAcl{.removed = {{AclKind::token, token->accessor_id}}};
}

}  // namespace

Task<Result<api::AclAuthMethod>> wait_for_auth_method(ServerContext* context,
                                                      const Requester* requester,
                                                      std::string name) {
  const auto barrier = co_await await_barrier(context, requester, api::ReadOptions{});
  if (!barrier) co_return std::unexpected(barrier.error());
  const ReadSnapshot snapshot = whole_state(*context);
  auto method = find_acl_auth_method(snapshot.rows(), name);
  if (!method) co_return no_method(name);
  co_return std::move(*method);
}

Task<api::Response> give_login_token(ServerContext* context, Requester requester,
                                     api::AclAuthMethod method, api::LoginIdentity identity,
                                     LoginMeta meta) {
  return serve_acl_change(
      context, std::move(requester), {}, AclNeed::nothing,
      [method = std::move(method), identity = std::move(identity), meta = std::move(meta)](
          const AclView& view) { return log_in(view, method, identity, meta); },
      [context](const ReadRows& rows, const api::AclObject& written) {
        const auto& token = std::get<api::AclToken>(written);
        return acl_json(rows, token, reveal_secret(*context, token));
      });
}

/// Whatever token the request brings: one that has ended is why somebody logs in again.
Task<api::Response> acl::login(ServerContext* context, Requester requester, api::Request request,
                               std::string) {
  if (!context->settings->acl.enabled) co_return co_await disabled(context, {}, {}, {});
  auto body = read_acl_body<LoginBody>(body_decoding, request.body);
  if (!body) co_return api::error_response(body.error());
  requester.token.clear();
  auto method = co_await wait_for_auth_method(context, &requester, std::move(body->auth_method));
  if (!method) co_return api::error_response(method.error());
  const AuthMethodType* type = find_auth_method_type(method->type);
  if (type == nullptr) {
    co_return api::text_response(500, "nobody can log in with an auth method of this type here");
  }
  auto identity =
      co_await type->identify(context, &*method,
                              {.bearer_token = std::string(trim_spaces(body->bearer_token)),
                               .certificate = requester.certificate});
  if (!identity) co_return api::error_response(identity.error());
  co_return co_await give_login_token(context, std::move(requester), std::move(*method),
                                      std::move(*identity), std::move(body->meta));
}

Task<api::Response> acl::logout(ServerContext* context, Requester requester, api::Request request,
                                std::string) {
  return serve_acl_change(context, std::move(requester), std::move(request), AclNeed::nothing,
                          log_out);
}

}  // namespace conclave::daemon
