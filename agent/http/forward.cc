#include "agent/http/forward.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "agent/http/relay.h"
#include "api/acl/questions.h"
#include "api/acl/recovery.h"
#include "api/audit/entry.h"
#include "api/codec/reader.h"
#include "api/http/held_upload.h"
#include "api/http/target.h"
#include "api/rest/respond.h"
#include "api/rest/token.h"
#include "api/rpc/cancel_relay.h"
#include "api/rpc/repeat.h"
#include "api/zookeeper/import.h"

namespace conclave::agent {

namespace {

/// So much room an agent has for snapshots on their way to a server, which accepts any size.
constexpr std::uint64_t snapshot_bytes_max = 48ull << 20;
constexpr std::uint64_t body_bytes_max = 512 * 1024;

/// Path prefixes that are forwarded whole, with any method: the servers know which exist.
constexpr const char* families[] = {
    "/v1/acl/",         "/v1/catalog/",
    "/v1/connect/",     "/v1/coordinate/",
    "/v1/datacenters/", "/v1/etcd/",
    "/v1/event/",       "/v1/health/",
    "/v1/history/",     "/v1/internal/acl/",
    "/v1/internal/ui/", "/v1/lock/",
    "/v1/locks",        "/v1/once",
    "/v1/once/",        "/v1/operator/",
    "/v1/pick/",        "/v1/queues",
    "/v1/query",        "/v1/query/",
    "/v1/session/",     "/v1/status/",
    "/v1/stream",       "/v1/agent/connect/ca/roots",
    "/v1/zookeeper/",   "/v1/config",
    "/v1/config/",      "/v1/exported-services",
    "/v1/peerings",     "/v1/agent/connect/ca/leaf/",
};

bool is_blocking(const api::Request& request) {
  const auto index = request.parameter("index").value_or("");
  return request.method == api::Method::get && !index.empty() && index != "0";
}

void add_parameter(api::Request& request, std::string name, std::string value) {
  request.target += request.target.find('?') == std::string::npos ? '?' : '&';
  request.target += name;
  if (!value.empty()) request.target.append(1, '=').append(value);
  request.query.push_back({std::move(name), std::move(value)});
}

/// discovery_max_stale is a setting of the agent that was asked, so it is sent with the request.
void allow_stale_discovery(api::Request& request, Nanos max_stale) {
  const std::string_view path = request.path;
  const bool discovers = path.starts_with("/v1/catalog/") || path.starts_with("/v1/health/");
  const auto names = [&](const char* name) { return request.has_parameter(name); };
  constexpr const char* modes[] = {"stale", "consistent", "leader", "cached"};
  if (max_stale <= Nanos{} || request.method != api::Method::get || !discovers ||
      std::ranges::any_of(modes, names)) {
    return;
  }
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(max_stale);
  add_parameter(request, "stale", "");
  add_parameter(request, "max_stale", fmt::format("{}ms", milliseconds.count()));
}

bool asks_about_recovery_token(const ForwardContext& context, const api::Request& request) {
  return request.method == api::Method::post && request.path == "/v1/internal/acl/authorize" &&
         context.tokens != nullptr && context.tokens->is_on() &&
         context.tokens->is_recovery(api::token_of(request));
}

Result<std::string> authorize_recovery_token(const std::string& node, const std::string& body) {
  CONCLAVE_TRY_ASSIGN(const auto questions, api::decode_body<std::vector<api::AclQuestion>>(body));
  CONCLAVE_TRY(api::check_question_count(questions.size()));
  return api::answer_questions(*api::recovery_grant(node), questions);
}

Task<api::Response> forward(ForwardContext* context, api::Request request, std::string rest) {
  static_cast<void>(rest);
  if (asks_about_recovery_token(*context, request)) {
    auto json = authorize_recovery_token(context->node, request.body);
    co_return json ? api::json_response(std::move(*json)) : api::error_response(json.error());
  }
  if (request.sink) {
    auto body = static_cast<api::HeldUpload&>(*request.sink).finish();
    if (!body) {
      co_return api::text_response(503,
                                   "too many snapshot uploads through this agent: try again, or "
                                   "upload directly to a server");
    }
    request.body = std::move(*body);
  }
  // The request may live on as a shared query.
  if (auto* entry = std::exchange(request.audit, nullptr)) entry->is_forwarded = true;
  allow_stale_discovery(request, context->discovery_max_stale);
  if (request.path.starts_with("/v1/pick/") && request.parameter("zone") == "_agent") {
    api::set_parameter(request, "zone", context->zone);
  }
  if (api::waits_in_line(request)) co_return co_await context->locks.take(std::move(request));
  if (is_blocking(request)) co_return context->queries.park(std::move(request));
  if (ReadCache::serves(request)) co_return co_await context->views.read(std::move(request));
  if (request.path == "/v1/stream") {
    co_return co_await relay_stream(&context->link, &context->streams, std::move(request));
  }
  const api::CancelRelay relay(co_await boost::asio::this_coro::executor, request.cancellation);
  co_return relay.explain(co_await context->link.call_until(std::move(request), relay.call()));
}

std::vector<api::Method> every_method() {
  using enum api::Method;
  return {get, put, post, del, head, options, other};
}

api::HandlerFunction forwarding(ForwardContext& context) {
  return [at = &context](api::Request request, std::string rest) {
    return forward(at, std::move(request), std::move(rest));
  };
}

void add(api::Router& router, ForwardContext& context, std::string prefix, std::uint64_t limit,
         std::string setting = {}) {
  router.add({.prefix = std::move(prefix),
              .methods = every_method(),
              .handler = forwarding(context),
              .body_bytes_max = limit,
              .body_limit_setting = std::move(setting),
              .takes_fence = true});  // The server says if it does not.
}

}  // namespace

void add_forward_routes(api::Router& router, ForwardContext& context) {
  for (const char* family : families) add(router, context, family, body_bytes_max);
  add(router, context, "/v1/kv/", context.kv_value_bytes_max, "kv_max_value_size");
  add(router, context, "/v1/queue/", context.kv_value_bytes_max, "kv_max_value_size");
  add(router, context, "/v1/txn", context.txn_bytes_max, "txn_max_req_len");
  for (const char* path : {"/v1/zookeeper/import", "/v1/internal/restore-part/"})
    add(router, context, path, api::zookeeper::import_body_bytes_max);
  const auto room = std::make_shared<std::uint64_t>(snapshot_bytes_max);
  for (const char* path : {"/v1/snapshot", "/v1/operator/restore-plan"}) {
    router.add({.prefix = path,
                .methods = every_method(),
                .handler = forwarding(context),
                .body_bytes_max = snapshot_bytes_max,
                .make_sink = [room](const api::Request&) -> std::shared_ptr<api::BodySink> {
                  return std::make_shared<api::HeldUpload>(room);
                }});
  }
}

}  // namespace conclave::agent
