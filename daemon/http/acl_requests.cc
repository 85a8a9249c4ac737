#include "daemon/http/acl_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <tuple>

#include "api/acl/policy_template.h"
#include "api/audit/entry.h"
#include "api/codec/writer.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/utc.h"
#include "base/core/uuid.h"
#include "base/run/sleep.h"
#include "daemon/access/grants.h"
#include "daemon/access/permissions.h"
#include "daemon/access/read.h"
#include "daemon/access/write.h"
#include "daemon/consul/access_records.h"
#include "daemon/http/parameters.h"
#include "daemon/http/read.h"
#include "daemon/tables/acl.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

namespace {

/// Few wait for changes of access control, so they look now and then.
constexpr Nanos look_again = std::chrono::milliseconds(200);
/// A change is made anew so often when others are faster.
constexpr int change_tries = 32;
constexpr ReadStyle acl_style{};

api::Response disabled() { return api::text_response(401, "ACL support disabled"); }

/// What one look at the state found.
struct AclFound {
  AclAnswer answer;
  std::uint64_t index = 0;
  bool refused = false;  ///< Before anything was looked for.
};

Result<api::SharedGrant> caller_of(const ServerContext& context, const Requester& requester,
                                   const ReadRows& rows, AclNeed need) {
  CONCLAVE_TRY_ASSIGN(api::SharedGrant caller,
                      grant_of(rows, requester.token, context.settings->grant_settings(),
                               context.clock.wall_now()));
  if (requester.audit != nullptr) requester.audit->accessor_id = caller->accessor_id;
  if (need != AclNeed::nothing) {
    const auto level = need == AclNeed::read ? api::Level::read : api::Level::write;
    CONCLAVE_TRY(caller->check(api::Resource::acl, level));
  }
  return caller;
}

AclFound look(ServerContext& context, const Requester& requester, AclNeed need,
              const AclRead& read) {
  const ReadSnapshot snapshot = whole_state(context);
  const ReadRows& rows = snapshot.rows();
  const auto caller = caller_of(context, requester, rows, need);
  if (!caller) return {.answer = std::unexpected(caller.error()), .refused = true};
  return {.answer = read({.rows = rows,
                          .caller = **caller,
                          .secret = requester.token,
                          .context = context,
                          .now = context.clock.wall_now()}),
          .index = read_meta(rows).acl_index};
}

/// Only what can be waited for has the headers of a read.
api::Response respond(AclFound found, ReadBarrier barrier, bool is_read) {
  api::Response response;
  if (!found.answer) {
    response = api::error_response(found.answer.error());
  } else if (*found.answer) {
    response = api::json_response(std::move(**found.answer));
  } else {
    response.status = 404;
    return response;
  }
  if (!is_read) return response;
  if (found.refused) barrier.permit = {};
  add_read_headers(response, found.index, barrier, acl_style);
  return response;
}

Result<WriteAcl> prepare(const ServerContext& context, const Requester& requester, AclNeed need,
                         const AclChange& change) {
  const ReadSnapshot snapshot = whole_state(context);
  CONCLAVE_TRY_ASSIGN(const auto caller, caller_of(context, requester, snapshot.rows(), need));
  return change({.rows = snapshot.rows(),
                 .caller = *caller,
                 .secret = requester.token,
                 .context = context,
                 .now = context.clock.wall_now()});
}

void stamp(WriteAcl& written, std::uint64_t revision) {
  for (api::AclObject& object : written.objects) {
    std::visit(
        [revision](auto& one) {
          if (one.create_index == 0) one.create_index = revision;
          one.modify_index = revision;
        },
        object);
  }
}

}  // namespace

Task<api::Response> serve_acl_read(ServerContext* context, Requester requester,
                                   api::Request request, AclNeed need, AclRead read) {
  if (!context->settings->acl.enabled) co_return disabled();
  const auto options = read_options(request, *context->settings);
  if (!options) co_return api::error_response(options.error());
  const Nanos deadline =
      context->clock.boot_now() + api::with_jitter(options->wait, context->rng.next());
  for (;;) {
    const auto barrier = co_await await_barrier(context, &requester, *options);
    if (!barrier) co_return api::error_response(barrier.error());
    AclFound found = look(*context, requester, need, read);
    const bool is_news = options->index == 0 || !found.answer || found.index > options->index;
    if (is_news || context->clock.boot_now() >= deadline)
      co_return respond(std::move(found), *barrier, request.method == api::Method::get);
    co_await sleep_for(context->loop, look_again);
  }
}

Task<Result<WriteAcl>> change_acl(ServerContext* context, const Requester* requester, AclNeed need,
                                  AclChange change) {
  for (int tries = 0; tries < change_tries; ++tries) {
    // The leader may be writing the built-in policies and tokens just now.
    if (tries > change_tries / 2) co_await sleep_for(context->loop, std::chrono::milliseconds(100));
    const auto barrier = co_await await_barrier(context, requester, api::ReadOptions{});
    if (!barrier) co_return std::unexpected(barrier.error());
    auto body = prepare(*context, *requester, need, change);
    if (!body) co_return std::unexpected(body.error());
    if (body->objects.empty() && body->removed.empty()) co_return std::move(*body);
    // Who may do it was decided above: logins and the bootstrap are for those without a right.
    const auto outcome =
        co_await commit_decided(context, requester, {.body = *body, .request_id = {}});
    if (!outcome) co_return std::unexpected(outcome.error());
    if (!outcome->done) continue;
    stamp(*body, outcome->revision);
    co_return std::move(*body);
  }
  co_return fail(ErrorCode::unavailable,
                 "others change access control at the same time; nothing was done: try again");
}

Task<api::Response> serve_acl_change(ServerContext* context, Requester requester,
                                     api::Request /*request*/, AclNeed need, AclChange change,
                                     AclShow show) {
  if (!context->settings->acl.enabled) co_return disabled();
  const auto written = co_await change_acl(context, &requester, need, std::move(change));
  if (!written) co_return api::error_response(written.error());
  if (!show || written->objects.empty()) co_return api::json_response("true");
  const ReadSnapshot snapshot = whole_state(*context);
  co_return api::json_response(show(snapshot.rows(), written->objects.front()));
}

Result<api::JsonValue> parse_acl_body(std::string_view what, std::string_view body) {
  constexpr std::array<std::string_view, 5> as_read = {"Hash", "CreateTime", "CreateIndex",
                                                       "ModifyIndex", "ResolvedByAgent"};
  auto json = api::parse_json(body);
  if (!json) return fail(what, json.error());
  if (auto* object = json->if_object()) {
    std::erase_if(*object, [&](const api::JsonValue::Member& member) {
      return std::ranges::any_of(
          as_read, [&](std::string_view name) { return equal_ignoring_case(name, member.first); });
    });
  }
  return json;
}

Result<void> check_acl_id(std::string_view doing, std::string_view id) {
  if (is_uuid(id)) return {};
  constexpr std::size_t uuid_size = 36;
  return fail(ErrorCode::failed,
              fmt::format("{}: index error: {}", doing,
                          id.size() == uuid_size ? "UUID must be of hexadecimal digits and four '-'"
                                                 : "UUID must be 36 characters"));
}

bool is_acl_name(std::string_view name, std::size_t bytes_max) {
  return !name.empty() && name.size() <= bytes_max && std::ranges::all_of(name, [](char c) {
    return is_letter(c) || is_digit(c) || c == '-' || c == '_';
  });
}

bool is_identity_name(std::string_view name) {
  constexpr std::size_t bytes_max = 256;
  const auto is_mark = [](char c) { return c == '-' || c == '_'; };
  return is_acl_name(name, bytes_max) && to_lower_ascii(name) == name && !is_mark(name.front()) &&
         !is_mark(name.back());
}

std::string reveal_secret(const ServerContext& context, const api::AclToken& token) {
  if (token.accessor_id == api::anonymous_token_id) return std::string(api::anonymous_secret);
  const auto secret = context.seal ? context.seal->reveal(token.sealed_secret.data) : std::nullopt;
  return secret.value_or(std::string(hidden_secret));
}

std::string secret_for(const AclView& view, const api::AclToken& token) {
  const bool may_see = view.caller.allows(api::Resource::acl, api::Level::write);
  return may_see ? reveal_secret(view.context, token) : std::string(hidden_secret);
}

void add_token_members(api::JsonObject& object, const ReadRows& rows, api::AclToken token,
                       std::string_view secret) {
  complete_links(rows, token);
  const auto add_list = [&](std::string_view name, const auto& list) {
    if (!list.empty()) object.add(name, list);
  };
  object.add("AccessorID", token.accessor_id)
      .add("SecretID", secret)
      .add("Description", token.description);
  add_list("Policies", token.policies);
  add_list("Roles", token.roles);
  add_list("ServiceIdentities", token.service_identities);
  add_list("NodeIdentities", token.node_identities);
  add_list("TemplatedPolicies", token.templated_policies);
  object.add("Local", token.local);
  add_list("AuthMethod", token.auth_method);
  if (token.expires_at != Nanos{}) object.add("ExpirationTime", format_utc(token.expires_at));
  object.add("CreateTime", format_utc(token.created_at))
      .add("Hash", token.hash)
      .add("CreateIndex", token.create_index)
      .add("ModifyIndex", token.modify_index);
}

std::string acl_json(const ReadRows& rows, api::AclToken token, std::string_view secret) {
  std::string json;
  api::JsonObject object(json);
  add_token_members(object, rows, std::move(token), secret);
  object.end();
  return json;
}

std::string acl_json(const ReadRows& rows, api::AclRole role) {
  complete_links(rows, role);
  return api::to_json(role);
}

std::string acl_json(const api::AclPolicy& policy) { return api::to_json(policy); }

std::string acl_json(const api::AclAuthMethod& method, const Seal* seal) {
  std::string json = api::to_json(method);
  json.pop_back();
  const std::string config = method.config.empty() ? "null" : reveal_config(method.config, seal);
  return json + ",\"Config\":" + config + "}";
}

namespace {

/// `what`: "policy" or "role".
template <class T>
Result<void> settle(const ReadRows& rows, std::vector<api::AclLink>& links, std::string_view what,
                    std::optional<T> (*by_id)(const ReadRows&, std::string_view),
                    std::optional<T> (*by_name)(const ReadRows&, std::string_view)) {
  std::vector<api::AclLink> settled;
  for (const api::AclLink& link : links) {
    if (!link.id.empty()) {
      CONCLAVE_TRY(
          check_acl_id(fmt::format("Error looking up {0} for id {1}: failed acl {0} lookup", what,
                                   in_quotes(link.id)),
                       link.id));
    }
    const auto found = link.id.empty() ? by_name(rows, link.name) : by_id(rows, link.id);
    if (!found) {
      return fail(ErrorCode::failed,
                  fmt::format("No such ACL {} with {} {}", what, link.id.empty() ? "name" : "ID",
                              in_quotes(link.id.empty() ? link.name : link.id)));
    }
    if (std::ranges::find(settled, found->id, &api::AclLink::id) == settled.end()) {
      settled.push_back({.id = found->id, .name = found->name});
    }
  }
  links = std::move(settled);
  return {};
}

std::unexpected<Error> missing(std::string_view identity, std::string_view member,
                               std::string_view holder) {
  return fail(ErrorCode::failed,
              fmt::format("{} is missing the {} field on this {}", identity, member, holder));
}

constexpr std::string_view allowed_in_names =
    "invalid name. Only alphanumeric characters, '-' and '_' are allowed";

}  // namespace

Result<void> settle_policies(const ReadRows& rows, std::vector<api::AclLink>& links) {
  return settle<api::AclPolicy>(rows, links, "policy", find_acl_policy, find_acl_policy_by_name);
}

Result<void> settle_roles(const ReadRows& rows, std::vector<api::AclLink>& links) {
  return settle<api::AclRole>(rows, links, "role", find_acl_role, find_acl_role_by_name);
}

Result<void> settle_identities(std::vector<api::AclServiceIdentity>& identities,
                               std::string_view holder, bool is_local) {
  // For a service that is named twice all datacenters count; none means everywhere.
  std::map<std::string, std::set<std::string>> by_name;
  std::set<std::string> everywhere;
  for (const api::AclServiceIdentity& identity : identities) {
    const std::string& name = identity.service_name;
    if (name.empty()) return missing("Service identity", "service name", holder);
    if (is_local && !identity.datacenters.empty()) {
      return fail(ErrorCode::failed,
                  fmt::format("Service identity {} cannot specify a list of datacenters on a local "
                              "token",
                              in_quotes(name)));
    }
    if (!is_identity_name(name)) {
      return fail(ErrorCode::failed,
                  fmt::format("Service identity {} has an {}", in_quotes(name), allowed_in_names));
    }
    by_name[name].insert(identity.datacenters.begin(), identity.datacenters.end());
    if (identity.datacenters.empty()) everywhere.insert(name);
  }
  identities.clear();
  for (const auto& [name, datacenters] : by_name) {
    api::AclServiceIdentity& identity = identities.emplace_back();
    identity.service_name = name;
    if (!everywhere.contains(name)) {
      identity.datacenters.assign(datacenters.begin(), datacenters.end());
    }
  }
  return {};
}

Result<void> settle_identities(std::vector<api::AclNodeIdentity>& identities,
                               std::string_view holder) {
  for (const api::AclNodeIdentity& identity : identities) {
    if (identity.node_name.empty()) return missing("Node identity", "node name", holder);
    if (identity.datacenter.empty()) return missing("Node identity", "datacenter", holder);
    if (!is_identity_name(identity.node_name)) {
      return fail(ErrorCode::failed, fmt::format("Node identity has an {}", allowed_in_names));
    }
  }
  const auto place = [](const api::AclNodeIdentity& identity) {
    return std::tie(identity.node_name, identity.datacenter);
  };
  std::ranges::sort(identities, {}, place);
  identities.erase(std::ranges::unique(identities).begin(), identities.end());
  return {};
}

Result<void> settle_templated_policies(std::vector<api::AclTemplatedPolicy>& policies) {
  std::vector<api::AclTemplatedPolicy> settled;
  for (api::AclTemplatedPolicy& policy : policies) {
    CONCLAVE_TRY(api::check_templated_policy(policy));
    if (std::ranges::find(settled, policy) == settled.end()) settled.push_back(std::move(policy));
  }
  policies = std::move(settled);
  return {};
}

}  // namespace conclave::daemon
