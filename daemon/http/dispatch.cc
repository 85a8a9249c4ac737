// What every endpoint of a table does before its handler: routing between servers and datacenters,
// the wait for a turn, and the permission of the whole request.

#include "daemon/http/routes.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "api/http/held_upload.h"
#include "api/rest/respond.h"
#include "api/rest/urgency.h"
#include "api/zookeeper/import.h"
#include "base/core/assert.h"
#include "daemon/federation/federation.h"
#include "daemon/http/federation/failover.h"
#include "daemon/http/federation/routing.h"
#include "daemon/http/forwarding.h"
#include "daemon/http/operator/snapshot_upload.h"
#include "daemon/http/parameters.h"
#include "daemon/http/read.h"
#include "daemon/request/authorization/permissions.h"
#include "daemon/request/path.h"
#include "daemon/request/slow_requests.h"

namespace conclave::daemon {

namespace {

using enum api::Method;
using enum Permission;
using enum Scope;

/// The writes below these are made by make_command() (write.h).
constexpr std::string_view fenced_paths[] = {"/v1/kv/",
                                             "/v1/txn",
                                             "/v1/session/create",
                                             "/v1/session/destroy/",
                                             "/v1/lock/",
                                             "/v1/once/",
                                             "/v1/queue/",
                                             "/v1/history/key/",
                                             "/v1/history/undo/",
                                             "/v1/catalog/",
                                             "/v1/event/fire/",
                                             "/v1/query",
                                             "/v1/operator/autopilot/configuration",
                                             "/v1/operator/history"};

/// What follows these is a name by the rule in api/rest/names.h.
constexpr std::pair<std::string_view, api::NameOf> named_paths[] = {
    {"/v1/lock/", api::NameOf::lock},
    {"/v1/once/", api::NameOf::job},
    {"/v1/queue/", api::NameOf::queue}};

/// The size of LMDB's map. Free disk space is checked separately.
constexpr std::uint64_t archive_bytes_max = 64ull << 30;
/// A snapshot for another datacenter is held in memory.
constexpr std::uint64_t passed_archive_bytes_max = 48 << 20;

struct EndpointPermission {
  Permission permission;
  api::Resource resource;
  api::Level level;
};
constexpr EndpointPermission endpoint_permissions[] = {
    {acl_write, api::Resource::acl, api::Level::write},
    {keyring_read, api::Resource::keyring, api::Level::read},
    {keyring_write, api::Resource::keyring, api::Level::write},
    {operator_read, api::Resource::operator_, api::Level::read},
    {operator_write, api::Resource::operator_, api::Level::write},
};

Result<void> check_whole(Permission permission, ServerContext& context,
                         const Requester& requester) {
  if (permission == none || permission == parts) return {};
  const auto* const need =
      std::ranges::find(endpoint_permissions, permission, &EndpointPermission::permission);
  CONCLAVE_ASSERT(need != std::end(endpoint_permissions));
  return check_permission(context, requester, need->resource, need->level);
}

/// Discards the body of a client that has no permission to send it.
class NoUpload final : public api::BodySink {
 public:
  void take(std::string_view) override {}
  bool is_full() const override { return false; }
  Task<void> drain() override { co_return; }
};

void take_body(api::Route& route, const Endpoint& endpoint, ServerContext& context) {
  const ServerSettings& settings = *context.settings;
  switch (endpoint.body) {
    case Body::standard:
      return;
    case Body::kv_value:
      route.body_bytes_max = settings.kv_value_bytes_max;
      route.body_limit_setting = "kv_max_value_size";
      return;
    case Body::transaction:
      route.body_bytes_max = std::max(settings.txn_bytes_max, settings.kv_value_bytes_max);
      route.body_limit_setting = "txn_max_req_len";
      return;
    case Body::import:
      route.body_bytes_max = api::zookeeper::import_body_bytes_max;
      return;
    case Body::archive:
      route.body_bytes_max = archive_bytes_max;
      route.make_sink = [at = &context, permission = endpoint.need.permission,
                         room = std::make_shared<std::uint64_t>(passed_archive_bytes_max)](
                            const api::Request& head) -> std::shared_ptr<api::BodySink> {
        if (is_for_elsewhere(*at, head)) return std::make_shared<api::HeldUpload>(room);
        if (!check_whole(permission, *at, requester_of(head, *at->settings))) {
          return std::make_shared<NoUpload>();
        }
        return std::make_shared<SnapshotUpload>(at->loop, *at->snapshots);
      };
      return;
  }
}

/// What is decided before any handler: the scope and the right.
Result<void> check(const Endpoint& endpoint, ServerContext& context, const Requester& requester,
                   const api::Request& request) {
  if (endpoint.scope != Scope::any) {
    CONCLAVE_TRY(check_scope(context, requester, request));
  }
  return check_whole(endpoint.need.permission, context, requester);
}

Task<api::Response> check_and_handle(const Endpoint* endpoint, ServerContext* context,
                                     Requester requester, api::Request request, std::string rest) {
  if (const auto allowed = check(*endpoint, *context, requester, request); !allowed) {
    return answered(api::error_response(allowed.error()));
  }
  for (const auto& [path, kind] : named_paths) {
    if (!std::string_view(endpoint->path).starts_with(path)) continue;
    auto name = name_in_use(*context, rest, kind);
    if (!name) return answered(api::error_response(name.error()));
    rest = std::move(*name);
  }
  return endpoint->handler(context, std::move(requester), std::move(request), std::move(rest));
}

bool is_secondary(const ServerContext& context) {
  return context.federation != nullptr && context.federation->is_secondary();
}

/// Other reads catch up with the leader by themselves before they look at the token, and a stale
/// read asks for this server's own view.
bool needs_current_token(const Endpoint& endpoint, const api::Request& request) {
  if (endpoint.method != get) return true;
  const Permission permission = endpoint.need.permission;
  return permission != none && permission != parts && !request.has_parameter("stale");
}

/// Whether this server would deny the request as a whole, perhaps only because it lags.
bool would_deny(const Endpoint& endpoint, ServerContext& context, const Requester& requester) {
  if (!context.settings->acl.enabled || requester.reads_mirror) return false;
  return (!requester.token.empty() && !grant_now(context, requester)) ||
         !check_whole(endpoint.need.permission, context, requester);
}

Task<api::Response> catch_up_and_handle(const Endpoint* endpoint, ServerContext* context,
                                        Requester requester, api::Request request,
                                        std::string rest) {
  const auto current = co_await catch_up(
      context, &requester,
      needs_current_token(*endpoint, request) ? Consistency::standard : Consistency::stale);
  if (!current) co_return api::error_response(current.error());
  co_return co_await check_and_handle(endpoint, context, std::move(requester), std::move(request),
                                      std::move(rest));
}

/// Blocking queries, waits for a lock or a task, and snapshots take long by their nature.
bool is_meant_to_wait(const Endpoint& endpoint, const api::Request& request) {
  return request.has_parameter("index") || request.has_parameter("wait") ||
         endpoint.body == Body::archive || request.path == "/v1/snapshot";
}

/// The log shows the endpoint's pattern, because a path may contain a key or a secret.
Task<api::Response> handle_and_time(const Endpoint* endpoint, ServerContext* context,
                                    Requester requester, api::Request request, std::string rest) {
  const Flow flow = requester.flow;
  const std::string method = request.method_text;
  const bool is_timed = !is_meant_to_wait(*endpoint, request);
  const Nanos began = context->clock.boot_now();
  if (!try_turn(*context, requester)) {
    const auto turn = co_await await_turn(context, &requester);
    if (!turn) co_return api::error_response(turn.error());
  }
  const auto handle =
      would_deny(*endpoint, *context, requester) ? catch_up_and_handle : check_and_handle;
  api::Response response =
      co_await handle(endpoint, context, std::move(requester), std::move(request), std::move(rest));
  if (is_timed) log_if_slow(flow, method, endpoint->path, context->clock.boot_now() - began);
  co_return response;
}

api::HandlerFunction local_handler_of(const Endpoint& endpoint, ServerContext& context) {
  api::HandlerFunction here = [row = &endpoint, at = &context](api::Request request,
                                                               std::string rest) {
    Requester requester = requester_of(request, *at->settings);
    if (row->need.permission == none) requester.token.clear();
    if (row->scope == Scope::here) requester.datacenter.clear();
    requester.flow = flow_of(*at, requester, request.connection.get(), api::keeps_alive(request));
    return handle_and_time(row, at, std::move(requester), std::move(request), std::move(rest));
  };
  if (endpoint.by == AnsweredBy::any_server) return relayed_while_stalled(endpoint, here, context);
  api::HandlerFunction at_leader = context.forwarder.at_leader(here);
  if (endpoint.by == AnsweredBy::leader) return at_leader;
  return [here = std::move(here), at_leader = std::move(at_leader)](api::Request request,
                                                                    std::string rest) {
    const bool stale = request.has_parameter("stale");
    return (stale ? here : at_leader)(std::move(request), std::move(rest));
  };
}

api::HandlerFunction handler_of(const Endpoint& endpoint, ServerContext& context) {
  api::HandlerFunction local = local_handler_of(endpoint, context);
  if (endpoint.scope == Scope::here || endpoint.scope == Scope::any) return local;
  return [row = &endpoint, at = &context, local = std::move(local)](api::Request request,
                                                                    std::string rest) {
    if (is_for_elsewhere(*at, request) && !use_mirror(*at, row->path, rest, request)) {
      return pass_on(at, std::move(request));
    }
    if (row->scope == primary && is_secondary(*at)) {
      return change_acl_at_owner(at, &local, std::move(request), std::move(rest));
    }
    return local(std::move(request), std::move(rest));
  };
}

}  // namespace

void add_endpoints(api::Router& router, ServerContext& context,
                   std::span<const Endpoint> endpoints) {
  for (const Endpoint& endpoint : endpoints) {
    const std::string_view path = endpoint.path;
    const std::size_t variable = std::min(path.find('*'), path.size());
    api::Route route{.prefix = std::string(path.substr(0, variable)),
                     .methods = {endpoint.method},
                     .handler = handler_of(endpoint, context)};
    if (variable < path.size()) route.suffix = path.substr(variable + 1);
    route.takes_fence = std::ranges::any_of(
        fenced_paths, [&](std::string_view fenced) { return path.starts_with(fenced); });
    take_body(route, endpoint, context);
    router.add(std::move(route));
  }
}

}  // namespace conclave::daemon
