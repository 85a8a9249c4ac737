#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "api/codec/reader.h"
#include "api/codec/writer.h"
#include "api/http/reason_header.h"
#include "api/http/target.h"
#include "api/model/operator.h"
#include "base/core/parse_bool.h"
#include "base/core/text.h"
#include "base/run/run_together.h"
#include "base/run/sleep.h"
#include "daemon/cluster/federation/federation.h"
#include "daemon/ports/http/federation/routing.h"
#include "daemon/ports/http/handlers.h"
#include "daemon/ports/http/read.h"
#include "daemon/ports/http/write.h"

namespace conclave::daemon {

namespace {

constexpr std::string_view not_encrypted = "keyring is empty (encryption not enabled)";

/// How long to wait for agents to fetch a key change. Shorter than the timeout for forwarding.
constexpr Nanos agents_wait_max = std::chrono::seconds(25);
constexpr std::size_t keyring_bytes_max = 1 << 20;

/// The number of nodes that have each key.
using KeyCounts = std::map<std::string, std::uint64_t>;

KeyCounts in_base64(const KeyCounts& raw) {
  KeyCounts shown;
  for (const auto& [key, count] : raw) shown[encode_base64(key)] = count;
  return shown;
}

/// Decodes the key in the request. Fails if the key is invalid or there is no keyring.
Result<std::string> named_key(const ServerContext& context, const api::Request& request) {
  CONCLAVE_TRY_ASSIGN(const auto body,
                      api::decode_body<api::KeyringKey>(request.body, api::request_rules));
  if (context.keyring == nullptr) return fail(ErrorCode::failed, std::string(not_encrypted));
  auto raw = decode_base64(body.key);
  if (!raw || (raw->size() != 16 && raw->size() != 24 && raw->size() != 32)) {
    return fail(ErrorCode::failed, "key size must be 16, 24 or 32 bytes");
  }
  return std::move(*raw);
}

/// Returns the names of this datacenter and of the others that share its keys. The list is empty if
/// no other datacenter shares them, or if the request has ?local-only.
std::vector<std::string> sharers_of_keys(const ServerContext& context,
                                         const api::Request& request) {
  std::vector<std::string> names;
  const auto local_only = request.parameter("local-only").value_or("false");
  if (context.keyring == nullptr || parse_bool(local_only).value_or(true)) {
    return names;
  }
  const auto view = context.federation.view();
  for (const api::DatacenterStatus& other : view->others) {
    if (!other.has_own_keys) names.push_back(other.name);
  }
  if (!names.empty()) names.insert(names.begin(), context.settings->datacenter);
  return names;
}

/// Sends the request. Retries while some agents have not fetched the previous key change, so that
/// all datacenters end up with the same keys.
Task<Result<std::string>> ask_for_keys(ServerContext* context, api::Request request) {
  const Nanos deadline = context->clock.boot_now() + agents_wait_max;
  for (;;) {
    api::Response response = co_await context->ask_self(request);
    const bool is_early = api::reason_of(response) == Reason::key_not_distributed;
    auto body = co_await body_of(std::move(response), keyring_bytes_max);
    if (!is_early || context->clock.boot_now() >= deadline) co_return body;
    co_await sleep_for(context->loop, std::chrono::seconds(1));
  }
}

/// Sends the client's request to the datacenters in `names`. Returns the bodies or the first error.
Task<Result<std::vector<std::string>>> ask_sharers(ServerContext* context,
                                                   const api::Request* client, api::Method method,
                                                   std::vector<std::string> names) {
  std::vector<Task<Result<std::string>>> calls;
  for (const std::string& name : names) {
    api::Request request = request_for(*context, *client, name, method, client->path);
    api::set_parameter(request, "local-only", "true");
    request.body = client->body;
    calls.push_back(ask_for_keys(context, std::move(request)));
  }
  std::vector<std::string> bodies;
  for (auto& body : co_await run_together(&context->loop, "keyring", std::move(calls))) {
    if (!body) co_return fail(names[bodies.size()], body.error());
    bodies.push_back(std::move(*body));
  }
  co_return bodies;
}

/// Returns a combined keyring for all servers, followed by one for each datacenter.
Result<std::vector<api::Keyring>> joined_rings(const Result<std::vector<std::string>>& bodies) {
  if (!bodies) return std::unexpected(bodies.error());
  std::vector<api::Keyring> rings(1);
  rings.front().wan = true;
  for (const std::string& body : *bodies) {
    CONCLAVE_TRY_ASSIGN(const auto own, api::decode_body<std::vector<api::Keyring>>(body));
    for (const api::Keyring& ring : own) {
      if (ring.wan) continue;
      api::Keyring& all = rings.front();
      if (all.datacenter.empty()) all.datacenter = ring.datacenter;
      for (const auto& [node, message] : ring.messages) {
        all.messages[node + "." + ring.datacenter] = message;
      }
      for (const auto& [key, count] : ring.keys) all.keys[key] += count;
      for (const auto& [key, count] : ring.primary_keys) all.primary_keys[key] += count;
      all.num_nodes += ring.num_nodes;
      rings.push_back(ring);
    }
  }
  return rings;
}

/// Changes the keys of the datacenters in `names`. A key can become primary (PUT) only if all of
/// them have it, and can be removed (DELETE) only if it is primary in none. Otherwise the
/// datacenters could not reconnect to each other.
Task<Result<void>> change_shared_keys(ServerContext* context, api::Request request,
                                      std::vector<std::string> names, std::string key) {
  if (request.method != api::Method::post) {
    CONCLAVE_CO_TRY_ASSIGN(const auto rings, joined_rings(co_await ask_sharers(
                                                 context, &request, api::Method::get, names)));
    for (const api::Keyring& ring : std::span(rings).subspan(1)) {
      if (request.method == api::Method::put && !ring.keys.contains(key)) {
        co_return fail(ErrorCode::failed, ring.datacenter + ": the key is not installed");
      }
      if (request.method == api::Method::del && ring.primary_keys.contains(key)) {
        co_return fail(ErrorCode::failed,
                       ring.datacenter + ": removing the primary key is not allowed");
      }
    }
  }
  const auto done = co_await ask_sharers(context, &request, request.method, std::move(names));
  co_return done ? Result<void>() : std::unexpected(done.error());
}

using Change = Task<Result<void>> (KeyringOperations::*)(std::string key);

Task<Result<api::Response>> change_keys(ServerContext* context, api::Request request,
                                        Change change) {
  CONCLAVE_CO_TRY_ASSIGN(auto key, named_key(*context, request));
  auto names = sharers_of_keys(*context, request);
  auto changing = names.empty() ? (context->keyring->*change)(std::move(key))
                                : change_shared_keys(context, std::move(request), std::move(names),
                                                     encode_base64(key));
  CONCLAVE_CO_TRY(co_await std::move(changing));
  co_return api::empty_response();
}

}  // namespace

Task<Result<api::Response>> keyring::list(ServerContext* context, Requester, api::Request request,
                                          std::string) {
  KeyringOperations* keyring = context->keyring;
  if (keyring == nullptr) co_return fail(ErrorCode::failed, std::string(not_encrypted));
  if (auto names = sharers_of_keys(*context, request); !names.empty()) {
    CONCLAVE_CO_TRY_ASSIGN(
        const auto all,
        joined_rings(co_await ask_sharers(context, &request, api::Method::get, std::move(names))));
    co_return api::json_response(api::to_json(all));
  }
  const KeyringReport report = co_await keyring->list_keys();
  std::vector<api::Keyring> rings;
  for (const bool wan : {true, false}) {
    rings.push_back({.wan = wan,
                     .datacenter = context->settings->datacenter,
                     .messages = report.messages,
                     .keys = in_base64(report.keys),
                     .primary_keys = in_base64(report.primary_keys),
                     .num_nodes = report.servers});
  }
  co_return api::json_response(api::to_json(rings));
}

Task<Result<api::Response>> keyring::install(ServerContext* context, Requester,
                                             api::Request request, std::string) {
  return change_keys(context, std::move(request), &KeyringOperations::install_key);
}

Task<Result<api::Response>> keyring::use(ServerContext* context, Requester, api::Request request,
                                         std::string) {
  return change_keys(context, std::move(request), &KeyringOperations::use_key);
}

Task<Result<api::Response>> keyring::remove(ServerContext* context, Requester, api::Request request,
                                            std::string) {
  return change_keys(context, std::move(request), &KeyringOperations::remove_key);
}

}  // namespace conclave::daemon
