#include "daemon/http/lock_calls.h"

#include <chrono>
#include <string>
#include <utility>

#include "api/model/record.h"
#include "base/run/random.h"
#include "daemon/access/awaited_evaluation.h"
#include "daemon/access/contact.h"
#include "daemon/access/write.h"
#include "daemon/http/read.h"
#include "daemon/http/routes.h"
#include "daemon/read/lock_read.h"
#include "daemon/state/locks/lock.h"
#include "daemon/state/state_machine.h"
#include "daemon/tables/locks.h"

namespace conclave::daemon {
namespace {

using api::HoldState;
using api::LockHold;

bool has_connection_leases(const ServerContext& context) {
  return feature_level(whole_state(context).rows()) >= release_0_3_level;
}

/// Below that level a lease is a session of this server's node.
Task<Result<std::string>> open_lease(ServerContext* context) {
  const std::string& node = context->settings->node_name;
  const std::string ttl = format_duration(api::connection_lease_ttl);
  std::string id = random_uuid();
  Command command{.request_id = id};
  if (has_connection_leases(*context)) {
    id.insert(0, connection_lease_prefix);
    command = {.body = OpenConnectionLease{id, ttl}, .request_id = server_request_id()};
  } else {
    command.body = SessionCreate{{.id = id,
                                  .name = "locks of connections to " + node,
                                  .node = node,
                                  .behavior = "release",
                                  .ttl = ttl}};
  }
  const auto opened = co_await commit_as_server(context, std::move(command));
  if (!opened) co_return std::unexpected(opened.error());
  co_return id;
}

class OwnLeaseCalls final : public api::LeaseCalls {
 public:
  explicit OwnLeaseCalls(ServerContext& context) : context_(context) {}
  Task<Result<std::string>> open() override { return open_lease(&context_); }
  Task<Result<bool>> renew(std::string lease) override {
    return context_.renewals.renew(std::move(lease));
  }

 private:
  ServerContext& context_;
};

/// The index is the Standing.
struct WatchHold {
  static constexpr ReadStyle style{};
  LockHold hold;

  Interest interest() const {
    return {.topics = {{TopicKind::lock_request, std::to_string(hold.fence)}}, .key_prefixes = {}};
  }
  Evaluation operator()(const PermittedRows& rows, ListOutput&) const {
    const auto lock_request = find_lock_request(rows.all(), hold.fence);
    for (const std::string& lock : lock_request ? lock_request->locks : std::vector{hold.lock}) {
      auto allowed = rows.check(api::Resource::key, api::Level::write, lock);
      if (!allowed) return Evaluation::refused(std::move(allowed).error());
    }
    HoldState state = hold.is_holder ? HoldState::held : HoldState::waiting;
    if (lock_request && lock_request->hold(hold.number) != nullptr && !lock_request->is_revoked) {
      state = lock_request->is_holder ? HoldState::held : HoldState::waiting;
    } else if (stored_revision(rows.all()) >= hold.number) {  // Else this server is behind.
      state = can_keep_holds(rows.all(), hold.lease) ? HoldState::gone : HoldState::orphaned;
    }
    return {.index = static_cast<std::uint64_t>(state), .index_is_identity = true};
  }
};

Task<Result<bool>> confirm_hold(ServerContext* context, Requester requester, LockHold hold) {
  RenewLock confirmation{.lock = hold.lock, .fence = hold.fence, .confirms = hold.number};
  const auto outcome = co_await commit(context, &requester, {.body = std::move(confirmation)});
  if (!outcome) co_return std::unexpected(outcome.error());
  co_return outcome->done;
}

/// What the client of a claim that is still waiting is told when it gives up.
std::string what_it_waited_for(const ReadRows& rows, const LockHold& hold) {
  const auto lock_request = find_lock_request(rows, hold.fence);
  return lock_request
             ? refusal_text(rows, lock_request->locks, lock_request->limit, lock_request->fence)
             : refusal_text(rows, {hold.lock}, 1, 0);
}

/// In the server's name: the client's token may be gone.
Task<Result<std::string>> release_hold(ServerContext* context, LockHold hold) {
  std::string refusal = what_it_waited_for(whole_state(*context).rows(), hold);
  ReleaseLock release{.lock = hold.lock, .fence = hold.fence, .hold = hold.number};
  const auto outcome = co_await commit_as_server(context, {.body = std::move(release)});
  if (!outcome) co_return std::unexpected(outcome.error());
  co_return refusal;
}

class LocalLockCalls final : public api::LockCalls {
 public:
  LocalLockCalls(ServerContext& context, Requester requester, Command command, bool waits)
      : context_(context),
        requester_(std::move(requester)),
        command_(std::move(command)),
        waits_(waits) {}

  Task<Result<LockHold>> take(std::string lease, std::string id) override {
    TakeLock take = *body_as<TakeLock>(command_.body);
    LockHold hold{.lock = take.locks.front(),
                  .lease = lease,
                  .is_lasting = !take.session.empty() || take.ttl_ms != 0 || take.refill_us != 0,
                  .has_owner = !take.owner.empty()};
    if (waits_) take.waits_by = lease;
    if (!hold.is_lasting) take.session = lease;
    // An undelivered grant that ends no later than the lease is not worth another write.
    const bool could_linger =
        hold.has_owner || !take.session.empty() ||
        std::chrono::milliseconds(take.ttl_ms) > 2 * api::connection_lease_ttl;
    take.is_provisional = waits_ && hold.is_lasting && could_linger && is_connection_lease(lease);
    Command command = command_;
    command.body = take;
    command.request_id = std::move(id);
    const Requester requester = requester_;
    requester_.audit = nullptr;  // It ends with the request.
    const auto outcome = co_await commit(&context_, &requester, std::move(command));
    if (!outcome) {
      if (outcome.error().message != invalid_session_text(lease))
        co_return std::unexpected(outcome.error());
      co_return fail(ErrorCode::not_found, "the lease of this connection has ended");
    }
    if (outcome->fence == 0) {
      co_return fail(ErrorCode::conflict,
                     refusal_text(whole_state(context_).rows(), take.locks, take.limit, 0));
    }
    hold.fence = outcome->fence;
    hold.number = outcome->revision;
    hold.is_holder = outcome->done;
    hold.needs_confirmation = take.is_provisional && !hold.is_holder;
    co_return hold;
  }

  Task<Result<HoldState>> watch(LockHold hold, HoldState known,
                                std::shared_ptr<api::CallCancel> cancel) override {
    if (is_cut_off(context_.replica)) co_return std::unexpected(cut_off_error());
    hold.is_holder = hold.is_holder || known == HoldState::held;
    const WatchHold query{std::move(hold)};
    ListOutput output;
    std::optional<Evaluation> found = evaluate_now(context_, requester_, query, output);
    const auto index = static_cast<std::uint64_t>(known);
    if (!found || (!found->error && found->index == index)) {
      const auto next = std::make_shared<AwaitedEvaluation>(context_.loop);
      subscribe(context_, *next,
                {.identity = "stake " + std::to_string(query.hold.number),
                 .interest = query.interest(),
                 .query = PermittedQuery(context_, requester_, query)},
                {.index = index}, !found);
      cancel->set([weak = std::weak_ptr(next)] {
        if (const auto waiting = weak.lock()) waiting->give_up();
      });
      const auto later = co_await next->wait();
      if (later == nullptr) co_return known;
      found = *later;
    }
    if (found->error) co_return std::unexpected(*found->error);
    co_return static_cast<HoldState>(found->index);
  }

  Task<Result<bool>> confirm(LockHold hold) override {
    return confirm_hold(&context_, requester_, std::move(hold));
  }
  Task<Result<std::string>> release(LockHold hold) override {
    return release_hold(&context_, std::move(hold));
  }

 private:
  ServerContext& context_;
  Requester requester_;
  const Command command_;
  const bool waits_;
};

// --- the same calls from agents

api::Response answer_text(const Result<std::string>& text) {
  return text ? api::text_response(200, *text) : api::error_response(text.error());
}

api::Response answer_whether(const Result<bool>& is_so) {
  return is_so ? api::json_response(*is_so ? "true" : "false") : api::error_response(is_so.error());
}

Task<api::Response> open_for_agent(ServerContext* context, Requester, api::Request, std::string) {
  if (!has_connection_leases(*context))
    co_return api::text_response(404, "the feature level is too low");
  co_return answer_text(co_await open_lease(context));
}

Task<api::Response> renew_for_agent(ServerContext* context, Requester, api::Request request,
                                    std::string) {
  if (!is_connection_lease(request.body)) co_return answer_whether(false);
  co_return answer_whether(co_await context->renewals.renew(request.body));
}

Task<api::Response> watch_for_agent(ServerContext* context, Requester requester,
                                    api::Request request, std::string) {
  auto hold = api::decode_record<LockHold>(request.body);
  if (!hold) return refused(ErrorCode::bad_request, hold.error().message);
  // Parameters tell queries apart.
  request.query.push_back({"stake", request.body});
  return serve_read(context, std::move(requester), std::move(request), WatchHold{std::move(*hold)});
}

Task<api::Response> confirm_for_agent(ServerContext* context, Requester requester,
                                      api::Request request, std::string) {
  auto hold = api::decode_record<LockHold>(request.body);
  if (!hold) co_return api::text_response(400, hold.error().message);
  co_return answer_whether(co_await confirm_hold(context, requester, std::move(*hold)));
}

/// A node may end what depends on its lease, whose id no other node knows. For any other stake it
/// needs its client's right.
Task<api::Response> release_for_agent(ServerContext* context, Requester requester,
                                      api::Request request, std::string) {
  auto hold = api::decode_record<LockHold>(request.body);
  if (!hold || hold->number == 0) co_return api::text_response(400, "the call names no stake");
  const auto barrier = co_await await_barrier(context, &requester, api::ReadOptions{});
  if (!barrier) co_return api::error_response(barrier.error());
  const auto lock_request = find_lock_request(whole_state(*context).rows(), hold->fence);
  const Hold* known = lock_request ? lock_request->hold(hold->number) : nullptr;
  const bool is_its_own = known != nullptr && is_connection_lease(hold->lease) &&
                          (known->session == hold->lease || known->waits_by == hold->lease);
  for (const std::string& lock : lock_request ? lock_request->locks : std::vector{hold->lock}) {
    const auto allowed =
        check_permission(*context, requester, api::Resource::key, api::Level::write, lock);
    if (!allowed && !is_its_own) co_return api::error_response(allowed.error());
  }
  co_return answer_text(co_await release_hold(context, std::move(*hold)));
}

constexpr Endpoint lock_call_endpoints[] = {
    {api::Method::put, api::open_lease_path, open_for_agent, Permission::none},
    {api::Method::put, api::renew_lease_path, renew_for_agent, Permission::none},
    {api::Method::get, api::watch_hold_path, watch_for_agent, Permission::parts},
    {api::Method::put, api::confirm_hold_path, confirm_for_agent, Permission::parts},
    {api::Method::put, api::release_hold_path, release_for_agent, Permission::parts},
};

}  // namespace

api::ConnectionLocks& connection_locks_of(ServerContext& context) {
  if (context.connection_locks == nullptr) {
    context.connection_locks = std::make_shared<api::ConnectionLocks>(
        context.loop, context.clock, std::make_unique<OwnLeaseCalls>(context));
  }
  return *context.connection_locks;
}

std::shared_ptr<api::LockCalls> lock_calls(ServerContext& context, Requester requester,
                                           Command command, bool waits) {
  return std::make_shared<LocalLockCalls>(context, std::move(requester), std::move(command), waits);
}

void add_lock_call_routes(api::Router& router, ServerContext& context) {
  add_endpoints(router, context, lock_call_endpoints);
}

}  // namespace conclave::daemon
