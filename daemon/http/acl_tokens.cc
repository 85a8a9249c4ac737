// Tokens, but for those of logins (acl_login.cc).

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "api/acl/built_in.h"
#include "api/codec/writer.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/utc.h"
#include "base/core/uuid.h"
#include "base/run/random.h"
#include "daemon/access/grants.h"
#include "daemon/http/acl_requests.h"
#include "daemon/http/handlers.h"
#include "daemon/http/read.h"
#include "daemon/tables/acl.h"

namespace conclave::daemon {

namespace {

constexpr std::string_view token_decoding = "Token decoding failed";
constexpr std::string_view token_lookup = "failed acl token lookup";
constexpr std::string_view lookup_by_accessor =
    "Failed acl token lookup by accessor: failed acl token lookup";
constexpr std::string_view reserved_ids = "00000000-0000-0000-0000-0000000000";

/// What a request may say of a token.
struct TokenBody {
  std::string accessor_id;
  std::string secret_id;
  std::string description;
  std::vector<api::AclLink> policies;
  std::vector<api::AclLink> roles;
  std::vector<api::AclServiceIdentity> service_identities;
  std::vector<api::AclNodeIdentity> node_identities;
  std::vector<api::AclTemplatedPolicy> templated_policies;
  bool local = false;
  std::string auth_method;
  Nanos expiration_ttl{};
  std::string expiration_time;
  std::string rules;  ///< Of access control before Consul 1.4.

  static constexpr auto fields() {
    using api::field;
    using B = TokenBody;
    return api::FieldTable{field(0, "AccessorID", &B::accessor_id),
                           field(0, "SecretID", &B::secret_id),
                           field(0, "Description", &B::description),
                           field(0, "Policies", &B::policies),
                           field(0, "Roles", &B::roles),
                           field(0, "ServiceIdentities", &B::service_identities),
                           field(0, "NodeIdentities", &B::node_identities),
                           field(0, "TemplatedPolicies", &B::templated_policies),
                           field(0, "Local", &B::local),
                           field(0, "AuthMethod", &B::auth_method),
                           field(0, "ExpirationTTL", &B::expiration_ttl),
                           field(0, "ExpirationTime", &B::expiration_time),
                           field(0, "Rules", &B::rules)};
  }
};

/// The time that the body names, 0 = none.
Result<Nanos> named_time(const TokenBody& body) {
  return body.expiration_time.empty() ? Result<Nanos>(Nanos{}) : parse_utc(body.expiration_time);
}

Result<TokenBody> read_token_body(std::string_view text) {
  CONCLAVE_TRY_ASSIGN(auto body, read_acl_body<TokenBody>(token_decoding, text));
  if (const auto time = named_time(body); !time) return fail(token_decoding, time.error());
  return body;
}

/// `id` is an AccessorID or a secret: neither may be the other's.
Result<void> check_new_id(const AclView& view, const std::string& id, std::string_view what) {
  const std::string name(what);
  if (!is_uuid(id))
    return fail(ErrorCode::failed, "Invalid Token: " + name + " is not a valid UUID");
  if (id.starts_with(reserved_ids)) {
    return fail(ErrorCode::failed, fmt::format("Invalid Token: UUIDs with the prefix {} are "
                                               "reserved",
                                               in_quotes(reserved_ids)));
  }
  if (find_acl_token(view.rows, id) || find_acl_token_by_secret(view.rows, id)) {
    return fail(ErrorCode::failed, "Invalid Token: " + name + " is already in use");
  }
  return {};
}

Result<Nanos> end_of_new(const TokenBody& body, Nanos now) {
  CONCLAVE_TRY_ASSIGN(Nanos ends, named_time(body));
  const Nanos ttl = body.expiration_ttl;
  if (ttl != Nanos{} && ends != Nanos{}) {
    return fail(ErrorCode::failed, "Token Expiration TTL and Expiration Time cannot both be set");
  }
  if (ttl < Nanos{}) {
    return fail(ErrorCode::failed,
                fmt::format("Token Expiration TTL '{}' should be > 0", format_duration(ttl)));
  }
  if (ttl > Nanos{}) ends = now + std::min(ttl, 2 * acl_ttl_max);
  if (ends == Nanos{}) return ends;
  const Nanos left = ends - now;
  if (left < Nanos{}) return fail(ErrorCode::failed, "ExpirationTime cannot be before CreateTime");
  if (left >= acl_ttl_min && left <= acl_ttl_max) return ends;
  return fail(ErrorCode::failed,
              fmt::format("ExpirationTime cannot be {} than {} in the future (was {})",
                          left < acl_ttl_min ? "less" : "more",
                          format_duration(left < acl_ttl_min ? acl_ttl_min : acl_ttl_max),
                          format_duration(left)));
}

/// What may be changed in a token.
Result<void> fill(const AclView& view, TokenBody body, api::AclToken& token) {
  if (!body.rules.empty()) {
    return fail(ErrorCode::failed, "Rules cannot be specified for this token");
  }
  CONCLAVE_TRY(settle_policies(view.rows, body.policies));
  CONCLAVE_TRY(settle_roles(view.rows, body.roles));
  CONCLAVE_TRY(settle_identities(body.service_identities, "token", token.local));
  CONCLAVE_TRY(settle_identities(body.node_identities, "token"));
  CONCLAVE_TRY(settle_templated_policies(body.templated_policies));
  token.description = std::move(body.description);
  token.policies = std::move(body.policies);
  token.roles = std::move(body.roles);
  token.service_identities = std::move(body.service_identities);
  token.node_identities = std::move(body.node_identities);
  token.templated_policies = std::move(body.templated_policies);
  api::set_hash(token);
  return {};
}

Result<void> set_secret(const AclView& view, const std::string& secret, api::AclToken& token) {
  token.secret_hash.data = hash_of_secret(secret);
  CONCLAVE_TRY_ASSIGN(token.sealed_secret.data, view.context.seal->close(secret));
  return {};
}

Result<WriteAcl> create(const AclView& view, const TokenBody& body) {
  if (!body.auth_method.empty()) {
    return fail(ErrorCode::failed, "AuthMethod field is disallowed outside of Login");
  }
  api::AclToken token{.accessor_id = body.accessor_id, .local = body.local, .created_at = view.now};
  if (token.accessor_id.empty()) {
    token.accessor_id = random_uuid();
  } else {
    CONCLAVE_TRY(check_acl_id(lookup_by_accessor, token.accessor_id));
    CONCLAVE_TRY(check_new_id(view, token.accessor_id, "AccessorID"));
  }
  if (!body.secret_id.empty()) CONCLAVE_TRY(check_new_id(view, body.secret_id, "SecretID"));
  CONCLAVE_TRY(set_secret(view, body.secret_id.empty() ? random_uuid() : body.secret_id, token));
  CONCLAVE_TRY_ASSIGN(token.expires_at, end_of_new(body, view.now));
  CONCLAVE_TRY(fill(view, body, token));
  return WriteAcl{.objects = {std::move(token)}};
}

Result<void> check_unchangeable(const TokenBody& body, const api::AclToken& token) {
  const std::string& id = token.accessor_id;
  if (!body.secret_id.empty() && hash_of_secret(body.secret_id) != token.secret_hash.data &&
      // It may come from somebody who read the token and may not see its secret.
      body.secret_id != hidden_secret) {
    return fail(ErrorCode::failed, "Changing a tokens SecretID is not permitted");
  }
  if (body.local != token.local) {
    return fail(ErrorCode::failed, "cannot toggle local mode of " + id);
  }
  if (!body.auth_method.empty() && body.auth_method != token.auth_method) {
    return fail(ErrorCode::failed, "Cannot change AuthMethod of " + id);
  }
  CONCLAVE_TRY_ASSIGN(const Nanos ends, named_time(body));
  if (body.expiration_ttl != Nanos{} || (ends != Nanos{} && ends != token.expires_at)) {
    return fail(ErrorCode::failed, "Cannot change expiration time of " + id);
  }
  return {};
}

/// What is found by its AccessorID and has not ended.
std::optional<api::AclToken> find_live(const AclView& view, std::string_view id) {
  auto token = find_acl_token(view.rows, id);
  if (token && !is_live(view.rows, *token, view.now)) token.reset();
  return token;
}

Result<WriteAcl> update(const AclView& view, const std::string& id, const TokenBody& body) {
  CONCLAVE_TRY(check_acl_id(lookup_by_accessor, id));
  auto token = find_live(view, id);
  if (!token) return fail(ErrorCode::failed, "Cannot find token " + in_quotes(id));
  CONCLAVE_TRY(check_unchangeable(body, *token));
  CONCLAVE_TRY(fill(view, body, *token));
  return WriteAcl{.objects = {std::move(*token)}};
}

Result<WriteAcl> clone(const AclView& view, const std::string& id, const TokenBody& body) {
  CONCLAVE_TRY(check_acl_id(token_lookup, id));
  auto token = find_live(view, id);
  if (!token) return token_not_found();
  if (!token->auth_method.empty()) {
    return fail(ErrorCode::failed, "Cannot clone a token created from an auth method");
  }
  complete_links(view.rows, *token);
  token->accessor_id = random_uuid();
  CONCLAVE_TRY(set_secret(view, random_uuid(), *token));
  token->created_at = view.now;
  token->create_index = token->modify_index = 0;
  if (!body.description.empty()) token->description = body.description;
  api::set_hash(*token);
  return WriteAcl{.objects = {std::move(*token)}};
}

Result<WriteAcl> remove(const AclView& view, const std::string& id) {
  if (id.empty()) return refuse("Missing token ID");
  if (!is_uuid(id)) return fail(ErrorCode::failed, "Accessor ID is missing or an invalid UUID");
  if (id == api::anonymous_token_id) {
    return fail(ErrorCode::failed, "Delete operation not permitted on the anonymous token");
  }
  const auto token = find_acl_token(view.rows, id);
  if (token && token->accessor_id == view.caller.accessor_id) {
    return fail(ErrorCode::failed,
                "Deletion of the request's authorization token is not permitted");
  }
  if (token) return WriteAcl{.removed = {{AclKind::token, id}}};
  // Whoever means to take a token away must not believe that it is gone.
  if (find_acl_token_by_secret(view.rows, id)) {
    return refuse("That is the SecretID of a token: name the token to delete by its AccessorID");
  }
  return WriteAcl{};
}

AclShow show_token(ServerContext* context) {
  return [context](const ReadRows& rows, const api::AclObject& written) {
    const auto& token = std::get<api::AclToken>(written);
    return acl_json(rows, token, reveal_secret(*context, token));
  };
}

using TokenChange = Result<WriteAcl> (*)(const AclView& view, const std::string& id,
                                         const TokenBody& body);

Task<api::Response> write_token(ServerContext* context, Requester requester, api::Request request,
                                std::string id, TokenChange change) {
  auto body = read_token_body(request.body);
  if (!body) return answered(api::error_response(body.error()));
  const bool names_other =
      !body->accessor_id.empty() && !equal_ignoring_case(body->accessor_id, id);
  if (change == update && names_other) {
    return refused(ErrorCode::bad_request, "Token Accessor ID in URL and payload do not match");
  }
  return serve_acl_change(
      context, std::move(requester), std::move(request), AclNeed::write,
      [body = std::move(*body), id = std::move(id), change](const AclView& view) {
        return change(view, id, body);
      },
      show_token(context));
}

/// Which tokens a list is to have.
struct TokenFilter {
  std::string policy;
  std::string role;
  std::string auth_method;
  std::string service;

  Result<void> check() const {
    const int given = int{!policy.empty()} + int{!role.empty()} + int{!auth_method.empty()} +
                      int{!service.empty()};
    if (given > 1) {
      return fail(ErrorCode::failed,
                  "can only filter by one of policy, role, or methodName at a time");
    }
    for (const std::string& id : {policy, role}) {
      if (!id.empty()) CONCLAVE_TRY(check_acl_id(token_lookup, id));
    }
    return {};
  }
  bool accepts(const api::AclToken& token) const {
    return links_to(token.policies, policy) && links_to(token.roles, role) &&
           (auth_method.empty() || equal_ignoring_case(token.auth_method, auth_method)) &&
           (service.empty() || is_for_service(token));
  }

 private:
  bool is_for_service(const api::AclToken& token) const {
    const auto is_its_identity = [&](const api::AclServiceIdentity& identity) {
      return identity.service_name == service;
    };
    const auto is_its_template = [&](const api::AclTemplatedPolicy& templated) {
      return templated.template_name == "builtin/service" && templated.variables &&
             templated.variables->name == service;
    };
    return std::ranges::any_of(token.service_identities, is_its_identity) ||
           std::ranges::any_of(token.templated_policies, is_its_template);
  }
  static bool links_to(const std::vector<api::AclLink>& links, const std::string& id) {
    return id.empty() || std::ranges::any_of(links, [&](const api::AclLink& link) {
             return equal_ignoring_case(link.id, id);
           });
  }
};

std::string parameter(const api::Request& request, std::string_view name) {
  return std::string(request.parameter(name).value_or(""));
}

constexpr std::string_view down_policy_text = "extend-cache";

/// A token with all that it links to, for `conclave acl token read -expanded`.
std::string expanded_json(const AclView& view, const api::AclToken& token) {
  const ServerSettings& settings = *view.context.settings;
  TokenParts parts = parts_of(view.rows, token);
  std::string json;
  api::JsonObject object(json);
  add_token_members(object, view.rows, token, secret_for(view, token));
  const auto add = [&](std::string_view name, const auto& list) {
    if (list.empty()) {
      object.add_raw(name, "null");
    } else {
      object.add(name, list);
    }
  };
  for (api::AclRole& role : parts.roles) complete_links(view.rows, role);
  add("ExpandedPolicies", parts.policies);
  add("ExpandedRoles", parts.roles);
  object.add_raw("NamespaceDefaultPolicyIDs", "null")
      .add_raw("NamespaceDefaultRoleIDs", "null")
      .add("AgentACLDefaultPolicy",
           std::string_view(settings.acl.otherwise == api::Level::deny ? "deny" : "allow"))
      .add("AgentACLDownPolicy", down_policy_text)
      .add("ResolvedByAgent", settings.node_name);
  object.end();
  return json;
}

}  // namespace

Task<api::Response> acl::list_tokens(ServerContext* context, Requester requester,
                                     api::Request request, std::string) {
  TokenFilter filter{.policy = parameter(request, "policy"),
                     .role = parameter(request, "role"),
                     .auth_method = parameter(request, "authmethod"),
                     .service = parameter(request, "servicename")};
  return serve_acl_read(context, std::move(requester), std::move(request), AclNeed::read,
                        [filter = std::move(filter)](const AclView& view) -> AclAnswer {
                          CONCLAVE_TRY(filter.check());
                          std::string json = "[";
                          visit_acl_tokens(view.rows, [&](const api::AclToken& token) {
                            if (!filter.accepts(token) || !is_live(view.rows, token, view.now))
                              return true;
                            if (json.size() > 1) json += ',';
                            json += acl_json(view.rows, token, secret_for(view, token));
                            return true;
                          });
                          return json + "]";
                        });
}

Task<api::Response> acl::create_token(ServerContext* context, Requester requester,
                                      api::Request request, std::string) {
  if (!context->settings->acl.enabled) return disabled(context, {}, {}, {});
  return write_token(context, std::move(requester), std::move(request), {},
                     [](const AclView& view, const std::string&, const TokenBody& body) {
                       return create(view, body);
                     });
}

/// Also `/v1/acl/token/<id>/clone`.
Task<api::Response> acl::update_token(ServerContext* context, Requester requester,
                                      api::Request request, std::string id) {
  if (!context->settings->acl.enabled) return disabled(context, {}, {}, {});
  if (id.empty()) return refused(ErrorCode::bad_request, "Missing token ID");
  constexpr std::string_view clone_suffix = "/clone";
  if (!id.ends_with(clone_suffix)) {
    return write_token(context, std::move(requester), std::move(request), std::move(id), update);
  }
  id.resize(id.size() - clone_suffix.size());
  return write_token(context, std::move(requester), std::move(request), std::move(id), clone);
}

Task<api::Response> acl::get_token(ServerContext* context, Requester requester,
                                   api::Request request, std::string id) {
  const auto expanded = request.parameter("expanded");
  const bool is_expanded = expanded && *expanded != "false" && *expanded != "0";
  return serve_acl_read(context, std::move(requester), std::move(request), AclNeed::read,
                        [id = std::move(id), is_expanded](const AclView& view) -> AclAnswer {
                          if (id.empty()) return refuse("Missing token ID");
                          CONCLAVE_TRY(check_acl_id(token_lookup, id));
                          const auto token = find_live(view, id);
                          if (!token) return token_not_found();
                          if (is_expanded) return expanded_json(view, *token);
                          return acl_json(view.rows, *token, secret_for(view, *token));
                        });
}

Task<api::Response> acl::get_own_token(ServerContext* context, Requester requester,
                                       api::Request request, std::string) {
  return serve_acl_read(context, std::move(requester), std::move(request), AclNeed::nothing,
                        [](const AclView& view) -> AclAnswer {
                          auto token = live_token(view.rows, view.secret, view.now);
                          if (!token) return token_not_found();
                          return acl_json(view.rows, std::move(*token), view.secret);
                        });
}

Task<api::Response> acl::delete_token(ServerContext* context, Requester requester,
                                      api::Request request, std::string id) {
  return serve_acl_change(context, std::move(requester), std::move(request), AclNeed::write,
                          [id = std::move(id)](const AclView& view) { return remove(view, id); });
}

}  // namespace conclave::daemon
