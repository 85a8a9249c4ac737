// Auth methods, and the binding rules by which their logins get rights.

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "api/acl/bind_name.h"
#include "api/acl/policy_template.h"
#include "api/codec/writer.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/uuid.h"
#include "base/run/random.h"
#include "daemon/consul/access_records.h"
#include "daemon/http/acl_requests.h"
#include "daemon/http/auth_methods.h"
#include "daemon/http/handlers.h"
#include "daemon/http/read.h"
#include "daemon/tables/acl.h"

namespace conclave::daemon {

namespace {

constexpr std::string_view method_decoding = "AuthMethod decoding failed";
constexpr std::string_view rule_decoding = "BindingRule decoding failed";
constexpr std::string_view rule_lookup = "failed acl binding rule lookup";
constexpr std::size_t method_name_max = 128;

/// Objects that go with an auth method, in one command; its other tokens follow.
constexpr std::size_t first_removals_max = acl_objects_max / 2;

struct MethodBody {
  std::string name;
  std::string type;
  std::string display_name;
  std::string description;
  Nanos max_token_ttl{};
  std::string token_locality;
  api::JsonValue config;

  static constexpr auto fields() {
    using api::field;
    using B = MethodBody;
    return api::FieldTable{field(0, "Name", &B::name),
                           field(0, "Type", &B::type),
                           field(0, "DisplayName", &B::display_name),
                           field(0, "Description", &B::description),
                           field(0, "MaxTokenTTL", &B::max_token_ttl),
                           field(0, "TokenLocality", &B::token_locality),
                           field(0, "Config", &B::config)};
  }
};

std::unexpected<Error> invalid_method(std::string_view why) {
  return fail(ErrorCode::failed, fmt::format("Invalid Auth Method: {}", why));
}

Result<void> check_method(const MethodBody& body) {
  if (body.name.empty()) return invalid_method("no Name is set");
  if (!is_acl_name(body.name, method_name_max)) {
    return invalid_method("invalid Name. Only alphanumeric characters, '-' and '_' are allowed");
  }
  const Nanos ttl = body.max_token_ttl;
  if (ttl != Nanos{} && (ttl < acl_ttl_min || ttl > acl_ttl_max)) {
    return fail(ErrorCode::failed,
                fmt::format("MaxTokenTTL {} cannot be {} than {}", format_duration(ttl),
                            ttl < acl_ttl_min ? "less" : "more",
                            format_duration(ttl < acl_ttl_min ? acl_ttl_min : acl_ttl_max)));
  }
  const std::string& locality = body.token_locality;
  if (!locality.empty() && locality != "local" && locality != "global") {
    return invalid_method("TokenLocality should be one of 'local' or 'global'");
  }
  const AuthMethodType* type = find_auth_method_type(body.type);
  if (type == nullptr) {
    return invalid_method(fmt::format("Type should be one of: [{}]", auth_method_types()));
  }
  const auto checked = type->check(body.config);
  return checked ? Result<void>() : invalid_method(checked.error().message);
}

/// `is_update`: the path names it, and it must be there.
Result<WriteAcl> put_method(const AclView& view, MethodBody body, bool is_update) {
  api::AclAuthMethod method;
  const auto before = find_acl_auth_method(view.rows, body.name);
  if (is_update && before) {
    if (body.type.empty()) body.type = before->type;
    if (body.type != before->type) {
      return fail(ErrorCode::failed, "the Type field of an Auth Method is immutable");
    }
  }
  CONCLAVE_TRY(check_method(body));
  if (is_update && !before) {
    return fail(ErrorCode::failed, "cannot find auth method " + in_quotes(body.name));
  }
  if (before) method = {.create_index = before->create_index, .modify_index = before->modify_index};
  method.name = before ? before->name : body.name;
  method.type = std::move(body.type);
  method.display_name = std::move(body.display_name);
  method.description = std::move(body.description);
  if (body.max_token_ttl != Nanos{}) method.max_token_ttl = format_duration(body.max_token_ttl);
  method.token_locality = std::move(body.token_locality);
  if (!body.config.is_null()) {
    CONCLAVE_TRY_ASSIGN(method.config, seal_config(api::to_json(body.config), *view.context.seal));
  }
  return WriteAcl{.objects = {std::move(method)}};
}

/// Only for a caller that may write it: no other may make the server call a URL.
Task<Result<void>> try_method(ServerContext* context, const Requester* requester, MethodBody body,
                              bool is_update) {
  const auto checked = co_await change_acl(
      context, requester, AclNeed::write, [&](const AclView& view) -> Result<WriteAcl> {
        CONCLAVE_TRY_ASSIGN(const WriteAcl write, put_method(view, body, is_update));
        body.type = std::get<api::AclAuthMethod>(write.objects.front()).type;
        return WriteAcl{};
      });
  if (!checked) co_return std::unexpected(checked.error());
  if (body.type != "jwt" && body.type != "oidc") co_return Result<void>();
  const auto tried = co_await try_issuer(context, *api::read_jwt_config(body.config, body.type));
  if (!tried) co_return invalid_method(tried.error().message);
  co_return tried;
}

Task<api::Response> write_method(ServerContext* context, Requester requester, api::Request request,
                                 std::string name, bool is_update) {
  auto body = read_acl_body<MethodBody>(method_decoding, request.body);
  if (!body) co_return api::error_response(body.error());
  if (is_update && !body->name.empty() && body->name != name) {
    co_return api::text_response(400, "AuthMethod Name in URL and payload do not match");
  }
  if (is_update) body->name = std::move(name);
  const auto tried = co_await try_method(context, &requester, *body, is_update);
  if (!tried) co_return api::error_response(tried.error());
  co_return co_await serve_acl_change(
      context, std::move(requester), std::move(request), AclNeed::write,
      [body = std::move(*body), is_update](const AclView& view) {
        return put_method(view, body, is_update);
      },
      [context](const ReadRows&, const api::AclObject& written) {
        return acl_json(std::get<api::AclAuthMethod>(written), context->seal.get());
      });
}

/// The method and its rules, so that nobody logs in any more, and what fits of its tokens.
Result<WriteAcl> remove_method(const AclView& view, const std::string& name) {
  if (name.empty()) return refuse("Missing auth method name");
  WriteAcl body;
  visit_acl_binding_rules(view.rows, [&](const api::AclBindingRule& rule) {
    if (equal_ignoring_case(rule.auth_method, name)) {
      body.removed.push_back({AclKind::binding_rule, rule.id});
    }
    return body.removed.size() < first_removals_max;
  });
  visit_acl_tokens(view.rows, [&](const api::AclToken& token) {
    if (equal_ignoring_case(token.auth_method, name)) {
      body.removed.push_back({AclKind::token, token.accessor_id});
    }
    return body.removed.size() < acl_objects_max;
  });
  if (find_acl_auth_method(view.rows, name)) {
    body.removed.insert(body.removed.begin(), {AclKind::auth_method, name});
  }
  return body;
}

// Binding rules

std::unexpected<Error> invalid_rule(std::string_view why) {
  return fail(ErrorCode::failed, fmt::format("Invalid Binding Rule: {}", why));
}

Result<void> check_selector(const std::string& selector, const AuthMethodType& type) {
  const auto checked = type.check_selector(selector);
  if (checked) return {};
  std::string why = checked.error().message;
  constexpr std::string_view of_lists = "Failed to create boolean expression evaluator: ";
  if (why.starts_with(of_lists)) why.erase(0, of_lists.size());
  return fail(ErrorCode::failed, "invalid Binding Rule: Selector is invalid: " + why);
}

Result<void> check_binding(const api::AclBindingRule& rule, const api::BindVariables& variables) {
  constexpr std::string_view types[] = {"service", "node", "role", "policy", "templated-policy"};
  if (rule.bind_type.empty()) return invalid_rule("no BindType is set");
  if (std::ranges::find(types, rule.bind_type) == std::end(types)) {
    return invalid_rule("unknown BindType " + in_quotes(rule.bind_type));
  }
  if (rule.bind_name.empty()) return invalid_rule("no BindName is set");
  if (rule.bind_type == "templated-policy") {
    const auto policy = api::bind_template(rule, variables);
    return policy ? Result<void>() : invalid_rule(policy.error().message);
  }
  if (rule.bind_vars) return invalid_rule("BindVars are for the BindType \"templated-policy\"");
  const auto filled = api::fill_bind_name(rule.bind_name, variables);
  if (!filled) return invalid_rule("invalid BindName: " + filled.error().message);
  if (!api::is_bindable(rule.bind_type, *filled)) return invalid_rule("invalid BindName");
  return {};
}

/// `id` "" = a new one.
Result<WriteAcl> put_rule(const AclView& view, api::AclBindingRule rule, const std::string& id) {
  if (!id.empty()) {
    CONCLAVE_TRY(check_acl_id(rule_lookup, id));
    const auto before = find_acl_binding_rule(view.rows, id);
    if (!before) return fail(ErrorCode::failed, "cannot find binding rule " + id);
    if (rule.auth_method.empty()) rule.auth_method = before->auth_method;
    if (rule.auth_method != before->auth_method) {
      return fail(ErrorCode::failed, "the AuthMethod field of an Binding Rule is immutable");
    }
    rule.id = before->id;
    rule.create_index = before->create_index;
    rule.modify_index = before->modify_index;
  } else {
    rule.id = random_uuid();
  }
  if (rule.auth_method.empty()) return invalid_rule("no AuthMethod is set");
  const auto method = find_acl_auth_method(view.rows, rule.auth_method);
  if (!method) {
    return fail(ErrorCode::failed,
                "cannot find auth method with name " + in_quotes(rule.auth_method));
  }
  const AuthMethodType* type = find_auth_method_type(method->type);
  if (type == nullptr) {
    return invalid_rule(fmt::format("nobody can log in with auth method {} of type {}",
                                    in_quotes(method->name), in_quotes(method->type)));
  }
  CONCLAVE_TRY(check_selector(rule.selector, *type));
  CONCLAVE_TRY_ASSIGN(const auto config, config_of(view.context, *method));
  CONCLAVE_TRY_ASSIGN(const api::BindVariables variables, type->check(config));
  CONCLAVE_TRY(check_binding(rule, variables));
  return WriteAcl{.objects = {std::move(rule)}};
}

Task<api::Response> write_rule(ServerContext* context, Requester requester, api::Request request,
                               std::string id) {
  auto rule = read_acl_body<api::AclBindingRule>(rule_decoding, request.body);
  if (!rule) return answered(api::error_response(rule.error()));
  if (!rule->id.empty() && !equal_ignoring_case(rule->id, id)) {
    return refused(ErrorCode::bad_request, "BindingRule ID in URL and payload do not match");
  }
  return serve_acl_change(
      context, std::move(requester), std::move(request), AclNeed::write,
      [rule = std::move(*rule), id = std::move(id)](const AclView& view) {
        return put_rule(view, rule, id);
      },
      [](const ReadRows&, const api::AclObject& written) {
        return api::to_json(std::get<api::AclBindingRule>(written));
      });
}

}  // namespace

Task<api::Response> acl::list_auth_methods(ServerContext* context, Requester requester,
                                           api::Request request, std::string) {
  return serve_acl_read(context, std::move(requester), std::move(request), AclNeed::read,
                        [](const AclView& view) -> AclAnswer {
                          std::string json = "[";
                          visit_acl_auth_methods(view.rows, [&](const api::AclAuthMethod& method) {
                            json += (json.size() > 1 ? "," : "") + api::to_json(method);
                            return true;
                          });
                          return json + "]";
                        });
}

Task<api::Response> acl::create_auth_method(ServerContext* context, Requester requester,
                                            api::Request request, std::string) {
  if (!context->settings->acl.enabled) return disabled(context, {}, {}, {});
  return write_method(context, std::move(requester), std::move(request), {}, false);
}

Task<api::Response> acl::update_auth_method(ServerContext* context, Requester requester,
                                            api::Request request, std::string name) {
  if (!context->settings->acl.enabled) return disabled(context, {}, {}, {});
  if (name.empty()) return refused(ErrorCode::bad_request, "Missing auth method name");
  return write_method(context, std::move(requester), std::move(request), std::move(name), true);
}

Task<api::Response> acl::get_auth_method(ServerContext* context, Requester requester,
                                         api::Request request, std::string name) {
  return serve_acl_read(context, std::move(requester), std::move(request), AclNeed::read,
                        [name = std::move(name)](const AclView& view) -> AclAnswer {
                          if (name.empty()) return refuse("Missing auth method name");
                          const auto method = find_acl_auth_method(view.rows, name);
                          if (!method) return std::nullopt;
                          const bool may_see =
                              view.caller.allows(api::Resource::acl, api::Level::write);
                          return acl_json(*method, may_see ? view.context.seal.get() : nullptr);
                        });
}

Task<api::Response> acl::delete_auth_method(ServerContext* context, Requester requester,
                                            api::Request request, std::string name) {
  if (!context->settings->acl.enabled) co_return co_await disabled(context, {}, {}, {});
  static_cast<void>(request);
  for (bool left = true; left;) {
    const auto removed =
        co_await change_acl(context, &requester, AclNeed::write,
                            [name](const AclView& view) { return remove_method(view, name); });
    if (!removed) co_return api::error_response(removed.error());
    left = removed->removed.size() >= first_removals_max;
  }
  co_return api::json_response("true");
}

Task<api::Response> acl::list_binding_rules(ServerContext* context, Requester requester,
                                            api::Request request, std::string) {
  std::string method(request.parameter("authmethod").value_or(""));
  return serve_acl_read(context, std::move(requester), std::move(request), AclNeed::read,
                        [method = std::move(method)](const AclView& view) -> AclAnswer {
                          std::string json = "[";
                          visit_acl_binding_rules(view.rows, [&](const api::AclBindingRule& rule) {
                            if (!method.empty() && !equal_ignoring_case(rule.auth_method, method))
                              return true;
                            json += (json.size() > 1 ? "," : "") + api::to_json(rule);
                            return true;
                          });
                          return json + "]";
                        });
}

Task<api::Response> acl::create_binding_rule(ServerContext* context, Requester requester,
                                             api::Request request, std::string) {
  if (!context->settings->acl.enabled) return disabled(context, {}, {}, {});
  return write_rule(context, std::move(requester), std::move(request), {});
}

Task<api::Response> acl::update_binding_rule(ServerContext* context, Requester requester,
                                             api::Request request, std::string id) {
  if (!context->settings->acl.enabled) return disabled(context, {}, {}, {});
  if (id.empty()) return refused(ErrorCode::bad_request, "Missing binding rule ID");
  return write_rule(context, std::move(requester), std::move(request), std::move(id));
}

Task<api::Response> acl::get_binding_rule(ServerContext* context, Requester requester,
                                          api::Request request, std::string id) {
  return serve_acl_read(context, std::move(requester), std::move(request), AclNeed::read,
                        [id = std::move(id)](const AclView& view) -> AclAnswer {
                          if (id.empty()) return refuse("Missing binding rule ID");
                          CONCLAVE_TRY(check_acl_id(rule_lookup, id));
                          const auto rule = find_acl_binding_rule(view.rows, id);
                          if (!rule) return std::nullopt;
                          return api::to_json(*rule);
                        });
}

Task<api::Response> acl::delete_binding_rule(ServerContext* context, Requester requester,
                                             api::Request request, std::string id) {
  return serve_acl_change(context, std::move(requester), std::move(request), AclNeed::write,
                          [id = std::move(id)](const AclView& view) -> Result<WriteAcl> {
                            if (id.empty()) return refuse("Missing binding rule ID");
                            CONCLAVE_TRY(check_acl_id(rule_lookup, id));
                            if (!find_acl_binding_rule(view.rows, id)) return WriteAcl{};
                            return WriteAcl{.removed = {{AclKind::binding_rule, id}}};
                          });
}

}  // namespace conclave::daemon
