#include "agent/http/lock_calls.h"

#include <algorithm>
#include <string>
#include <utility>

#include "agent/http/relay.h"
#include "agent/link/repeat.h"
#include "api/http/target.h"
#include "api/model/record.h"
#include "api/rest/respond.h"
#include "api/rest/token.h"
#include "api/rpc/forwarded.h"
#include "base/core/text.h"
#include "base/run/random.h"

namespace conclave::agent {
namespace {

using api::HoldState;
using api::LockHold;

void set_header(api::Request& request, std::string_view name, std::string value) {
  std::erase_if(request.headers, [&](const api::Header& header) { return header.name == name; });
  request.headers.push_back({std::string(name), std::move(value)});
}

/// Builds a request that is safe to retry on another server.
api::Request lock_call(api::Method method, const std::string& target, std::string body,
                       std::string_view token = {}) {
  api::Request request{.method = method,
                       .method_text = method == api::Method::get ? "GET" : "PUT",
                       .target = target,
                       .body = std::move(body)};
  api::parse_target(target, request);
  set_header(request, api::ticket_header, "again");
  set_header(request, "x-consul-token", std::string(token));
  return request;
}

/// Returns the body of a 200 response; maps other statuses to the errors in api/locks/calls.h.
Result<std::string> body_or_error(api::Response response) {
  using enum ErrorCode;
  auto* text = std::get_if<std::string>(&response.body);
  std::string body = text != nullptr ? std::move(*text) : std::string();
  if (response.status == 200) return body;
  for (const ErrorCode code :
       {bad_request, denied, not_found, conflict, too_large, too_many, unavailable}) {
    if (api::http_status(code) == response.status) return fail(code, std::move(body));
  }
  const bool is_final =
      response.status != 500 ||
      std::ranges::count(response.headers, api::final_header, &api::Header::name) > 0;
  return fail(is_final ? failed : unknown_outcome, std::move(body));
}

Task<Result<std::string>> ask_server(Link* link, api::Request request) {
  co_return body_or_error(co_await link->call_until(std::move(request), nullptr));
}

Task<Result<bool>> ask_whether(Link* link, api::Request request) {
  const auto answer = co_await ask_server(link, std::move(request));
  if (!answer) co_return std::unexpected(answer.error());
  co_return answer->starts_with("true");
}

class RemoteLeaseCalls final : public api::LeaseCalls {
 public:
  explicit RemoteLeaseCalls(Link& link) : link_(link) {}

  Task<Result<std::string>> open() override {
    auto id = co_await ask_server(&link_, lock_call(api::Method::put, api::open_lease_path, ""));
    if (!id && id.error().code == ErrorCode::not_found) id.error().code = ErrorCode::not_allowed;
    co_return id;
  }
  Task<Result<bool>> renew(std::string lease) override {
    return ask_whether(&link_,
                       lock_call(api::Method::put, api::renew_lease_path, std::move(lease)));
  }

 private:
  Link& link_;
};

class RemoteLockCalls final : public api::LockCalls {
 public:
  RemoteLockCalls(Link& link, api::Request request) : link_(link), request_(std::move(request)) {}

  Task<Result<LockHold>> take(std::string lease, std::string id) override {
    api::Request request = request_;
    set_header(request, api::lease_header, std::move(lease));
    set_header(request, api::ticket_header, std::move(id));
    const auto record = co_await ask_server(&link_, std::move(request));
    if (!record) co_return std::unexpected(record.error());
    co_return api::decode_record<LockHold>(*record);
  }

  Task<Result<HoldState>> watch(LockHold hold, HoldState known,
                                std::shared_ptr<api::CallCancel> cancel) override {
    const std::string index = std::to_string(static_cast<int>(known));
    api::Response response = co_await link_.call_until(
        about(hold, api::Method::get, api::watch_hold_path + ("?index=" + index)), cancel);
    const auto header = std::ranges::find(response.headers, "X-Consul-Index", &api::Header::name);
    const auto state = header == response.headers.end() ? std::nullopt : parse_u64(header->value);
    const auto answered = body_or_error(std::move(response));
    if (answered && state) co_return static_cast<HoldState>(*state);
    if (!answered && answered.error().code == ErrorCode::denied)
      co_return std::unexpected(answered.error());
    co_return fail(ErrorCode::unavailable, "no server reported the state of the lock request");
  }

  Task<Result<bool>> confirm(LockHold hold) override {
    return ask_whether(&link_, about(hold, api::Method::put, api::confirm_hold_path));
  }
  Task<Result<std::string>> release(LockHold hold) override {
    return ask_server(&link_, about(hold, api::Method::put, api::release_hold_path));
  }

 private:
  api::Request about(const LockHold& hold, api::Method method, const std::string& target) const {
    return lock_call(method, target, api::encode_record(hold), api::token_of(request_));
  }

  Link& link_;
  const api::Request request_;
};

/// True if the request waits for a lock, or holds one for as long as its connection is open.
bool needs_connection_lease(const api::Request& request, Nanos wait) {
  const auto has = [&](const char* name) { return request.has_parameter(name); };
  const bool is_lasting = has("ttl") || has("session") || has("refill");
  return request.path.starts_with("/v1/lock/") && (wait > Nanos{} || !is_lasting);
}

}  // namespace

std::unique_ptr<api::ConnectionLocks> make_connection_locks(Link& link, const Clock& clock) {
  return std::make_unique<api::ConnectionLocks>(link.loop(), clock,
                                                std::make_unique<RemoteLeaseCalls>(link));
}

Task<api::Response> take_for_client(Link* link, api::ConnectionLocks* connection_locks,
                                    api::Request request) {
  const Nanos wait = wait_of(request, {}).value_or(Nanos{});
  if (!needs_connection_lease(request, wait)) {
    set_header(request, api::ticket_header, random_uuid());
    co_return relay_waiting(*link, std::move(request));
  }
  auto response =
      co_await connection_locks->take(std::make_shared<RemoteLockCalls>(*link, request), wait);
  if (response) co_return std::move(*response);
  // The cluster's feature level is too low for agent leases, so a server holds the lock instead.
  if (response.error().code == ErrorCode::not_allowed)
    co_return relay_waiting(*link, std::move(request));
  co_return api::error_response(response.error());
}

}  // namespace conclave::agent
