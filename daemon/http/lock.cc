// /v1/lock: locks with a queue. daemon/state/lock.h has their rules.

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "api/codec/writer.h"
#include "api/rest/respond.h"
#include "base/core/text.h"
#include "base/run/random.h"
#include "daemon/access/rights.h"
#include "daemon/http/handlers.h"
#include "daemon/http/json_list.h"
#include "daemon/http/lock_connections.h"
#include "daemon/http/read.h"
#include "daemon/http/write.h"
#include "daemon/read/lock_read.h"
#include "daemon/read/small_tables.h"
#include "daemon/state/lock.h"
#include "daemon/tables/locks.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

namespace {

constexpr Nanos wait_max = std::chrono::hours(24);

/// What a PUT asks for.
struct Wish {
  TakeLock take;
  Nanos wait{};

  bool waits() const { return wait > Nanos{}; }
  bool is_lasting() const {
    return !take.session.empty() || take.ttl_ms != 0 || take.refill_us != 0;
  }
};

Result<std::uint64_t> ttl_of(const api::Request& request) {
  return milliseconds_of(request, "ttl", lock_ttl_ms_min, lock_ttl_ms_max);
}

Result<std::uint64_t> refill_of(const api::Request& request) {
  using std::chrono::microseconds;
  CONCLAVE_TRY_ASSIGN(
      const Nanos refill,
      duration_of(request, "refill", microseconds(refill_us_min), microseconds(refill_us_max)));
  return static_cast<std::uint64_t>(std::chrono::ceil<microseconds>(refill).count());
}

Result<std::uint64_t> fence_of(const api::Request& request) {
  const auto fence = parse_u64(request.parameter("fence").value_or(""));
  if (fence && *fence > 0) return *fence;
  return invalid_value("fence",
                       "it must be the number that was the answer when the lock was taken");
}

Result<std::uint64_t> limit_of(const api::Request& request) {
  const auto text = request.parameter("limit");
  if (request.has_parameter("shared")) {
    if (text) return refuse("?shared and ?limit exclude each other");
    return 0;
  }
  const auto limit = parse_u64(text.value_or("1"));
  if (limit && *limit > 0) return *limit;
  return invalid_value("limit", "it must be a number, 1 or greater");
}

Result<Wish> parse_wish(api::Request& request, std::string name) {
  Wish wish;
  wish.take.locks.push_back(std::move(name));
  for (const auto& [parameter, value] : request.query) {
    if (parameter == "with") wish.take.locks.push_back(value);
  }
  for (const std::string& lock : wish.take.locks) {
    if (lock.empty()) return refuse("Missing lock name");
    CONCLAVE_TRY(check_size("The name of the lock", lock.size(), lock_name_bytes_max));
  }
  if (wish.take.locks.size() > claim_locks_max) {
    return refuse("At most " + std::to_string(claim_locks_max) + " locks can be taken at a time");
  }
  CONCLAVE_TRY_ASSIGN(wish.take.limit, limit_of(request));
  CONCLAVE_TRY_ASSIGN(wish.take.ttl_ms, ttl_of(request));
  CONCLAVE_TRY_ASSIGN(wish.take.refill_us, refill_of(request));
  CONCLAVE_TRY_ASSIGN(wish.wait, duration_of(request, "wait", Nanos{}, wait_max));
  wish.take.session = text_of(request, "session");
  wish.take.owner = text_of(request, "owner");
  wish.take.text = std::move(request.body);
  CONCLAVE_TRY(check_size("The owner's name", wish.take.owner.size(), lock_name_bytes_max));
  CONCLAVE_TRY(check_size("The holder's text", wish.take.text.size(), lock_text_bytes_max));
  if (wish.take.ttl_ms != 0 && !wish.take.session.empty()) {
    return refuse("?ttl and ?session exclude each other");
  }
  if (std::string why = bucket_objection(wish.take); !why.empty()) return refuse(std::move(why));
  return wish;
}

/// The lock would last as long as somebody else's session.
Result<void> check_session(ServerContext& context, const Requester& requester,
                           const std::string& id) {
  if (id.empty() || !context.settings->acl.enabled) return {};
  const SessionListing known = read_session(whole_state(context).rows(), id);
  if (known.sessions.empty()) return {};
  return check_right(context, requester, api::Resource::session, api::Level::write,
                     known.sessions.front().node);
}

struct ReadLock {
  static constexpr ReadStyle style{};
  std::string name;
  std::string owner;
  std::uint64_t holders = 0;  ///< Nothing is found while fewer hold it.

  Interest interest() const { return {.topics = {{TopicKind::lock, name}}, .key_prefixes = {}}; }

  Evaluation operator()(const PermittedRows& rows, ListOutput& output) const {
    auto allowed = rows.check(api::Resource::key, api::Level::read, name);
    if (!allowed) return Evaluation::refused(std::move(allowed).error());
    const LockRead read = read_lock(rows, name, owner);
    // Index 1 is no news to anybody: who waits for enough holders waits on.
    if (read.holders < holders) return {.index = 1, .found = false, .form = Form::missing};
    output.text() = api::to_json(read.info);
    return {.index = read.index};
  }
};

struct ListLocks {
  static constexpr ReadStyle style{};
  std::string prefix;

  Interest interest() const { return wait_for_tables({TopicKind::locks}); }

  Evaluation operator()(const PermittedRows& rows, ListOutput& output) const {
    JsonList list(output);
    const std::uint64_t index =
        list_locks(rows, prefix, [&](const api::LockSummary& lock) { list.add(lock); });
    list.end();
    return {.index = index};
  }
};

struct CheckFence {
  static constexpr ReadStyle style{};
  std::string name;
  std::uint64_t fence = 0;

  Interest interest() const { return {.topics = {{TopicKind::lock, name}}, .key_prefixes = {}}; }

  Evaluation operator()(const PermittedRows& rows, ListOutput& output) const {
    auto allowed = rows.check(api::Resource::key, api::Level::read, name);
    if (!allowed) return Evaluation::refused(std::move(allowed).error());
    const bool holds = find_holder(rows.all(), name, fence).has_value();
    output.text() = holds ? "true" : "false";
    return {.index = not_zero(read_meta(rows).locks_index)};
  }
};

/// Commits a claim that waits or lasts as long as the connection. `session` becomes the one that
/// stands for the connection.
Task<Result<Outcome>> commit_connected(ServerContext* context, const Requester* requester,
                                       Command command, const Wish* wish, std::string* session) {
  const auto connections = LockConnections::of(*context);
  for (bool is_last = false;; is_last = true) {
    auto own = co_await connections->session();
    if (!own.has_value()) co_return std::unexpected(own.error());
    *session = std::move(*own);
    TakeLock take = wish->take;
    if (wish->waits()) take.waits_by = *session;
    if (!wish->is_lasting()) take.session = *session;
    command.body = std::move(take);
    command.request_id = server_request_id();
    auto outcome = co_await commit(context, requester, command);
    if (outcome.has_value()) co_return outcome;
    const Error& error = outcome.error();
    if (error.code == ErrorCode::unknown_outcome) {
      connections->take_back(std::move(command));
      co_return outcome;
    }
    // The session has ended since it was last renewed, as by a restore.
    if (is_last || error.message != invalid_session_text(*session)) co_return outcome;
    connections->forget(*session);
  }
}

/// Release and renewal: 409 if it is not (any more) what the client thinks.
Task<api::Response> change(ServerContext* context, Requester requester, Command command,
                           std::string lock, std::uint64_t fence) {
  const auto outcome = co_await commit(context, &requester, std::move(command));
  if (!outcome.has_value()) co_return api::error_response(outcome.error());
  if (outcome->done) co_return api::json_response("true");
  co_return api::text_response(409, not_held_text(lock, fence) + "\n");
}

}  // namespace

Task<api::Response> lock::take(ServerContext* context, Requester requester, api::Request request,
                               std::string name) {
  auto wish = parse_wish(request, name);
  if (!wish.has_value()) co_return api::error_response(wish.error());
  const auto allowed = check_session(*context, requester, wish->take.session);
  if (!allowed.has_value()) co_return api::error_response(allowed.error());

  const bool is_lasting = wish->is_lasting();
  auto command = make_command(request, {});
  if (!command.has_value()) co_return api::error_response(command.error());
  if (wish->waits() && !command->lock.empty()) {
    co_return api::text_response(400, "?lock and ?wait exclude each other");
  }
  std::string session;
  Result<Outcome> outcome;
  if (is_lasting && !wish->waits()) {
    command->body = std::move(wish->take);
    outcome = co_await commit(context, &requester, std::move(*command));
  } else if (command->request_id.empty()) {
    outcome = co_await commit_connected(context, &requester, std::move(*command), &*wish, &session);
  } else {
    co_return api::text_response(400,
                                 "a request id is for locks that do not depend on the connection: "
                                 "use it with ?ttl or ?session and without ?wait");
  }
  if (!outcome.has_value()) co_return api::error_response(outcome.error());
  if (outcome->fence == 0) co_return refused_response(*context, name);
  ConnectedClaim claim{.lock = name,
                       .fence = outcome->fence,
                       .stake = outcome->revision,
                       .session = session,
                       .is_lasting = is_lasting};
  const auto connections = LockConnections::of(*context);
  if (!outcome->done) {
    co_return connections->answer_waiter(requester, std::move(claim), wish->wait);
  }
  if (is_lasting) co_return token_response(claim.fence);
  co_return connections->answer_holder(std::move(claim));
}

Task<api::Response> lock::release(ServerContext* context, Requester requester, api::Request request,
                                  std::string name) {
  const auto fence = fence_of(request);
  if (!fence.has_value()) return refused(fence.error().code, fence.error().message);
  auto command = make_command(
      request, ReleaseLock{.lock = name, .fence = *fence, .all = request.has_parameter("all")});
  if (!command.has_value()) return refused(command.error().code, command.error().message);
  return change(context, std::move(requester), std::move(*command), std::move(name), *fence);
}

Task<api::Response> lock::renew(ServerContext* context, Requester requester, api::Request request,
                                std::string name) {
  const auto fence = fence_of(request);
  if (!fence.has_value()) return refused(fence.error().code, fence.error().message);
  const auto ttl_ms = ttl_of(request);
  if (!ttl_ms.has_value()) return refused(ttl_ms.error().code, ttl_ms.error().message);
  RenewLock renewal{.lock = name, .fence = *fence, .ttl_ms = *ttl_ms, .text = std::nullopt};
  if (!request.body.empty()) renewal.text = std::move(request.body);
  auto command = make_command(request, std::move(renewal));
  if (!command.has_value()) return refused(command.error().code, command.error().message);
  return change(context, std::move(requester), std::move(*command), std::move(name), *fence);
}

Task<api::Response> lock::read(ServerContext* context, Requester requester, api::Request request,
                               std::string name) {
  if (name.empty()) return refused(ErrorCode::bad_request, "Missing lock name");
  const auto holders = parse_u64(request.parameter("holders").value_or("0"));
  if (!holders) {
    return refused(ErrorCode::bad_request, "Invalid value for ?holders: it must be a number");
  }
  ReadLock query{std::move(name), text_of(request, "owner"), *holders};
  return serve_read(context, std::move(requester), std::move(request), std::move(query));
}

Task<api::Response> lock::check(ServerContext* context, Requester requester, api::Request request,
                                std::string name) {
  const auto fence = fence_of(request);
  if (!fence.has_value()) co_return api::error_response(fence.error());
  // It does not wait.
  std::erase_if(request.query, [](const auto& one) { return one.name == "index"; });
  CheckFence query{std::move(name), *fence};
  api::Response response =
      co_await serve_read(context, std::move(requester), std::move(request), std::move(query));
  const auto* body = std::get_if<std::string>(&response.body);
  if (response.status == 200 && body != nullptr && *body == "false") response.status = 409;
  co_return response;
}

Task<api::Response> lock::list(ServerContext* context, Requester requester, api::Request request,
                               std::string) {
  ListLocks query{text_of(request, "prefix")};
  return serve_read(context, std::move(requester), std::move(request), std::move(query));
}

}  // namespace conclave::daemon
