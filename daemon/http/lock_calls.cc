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

using api::ClaimStake;
using api::Standing;

bool has_carriers(const ServerContext& context) {
  return feature_level(whole_state(context).rows()) >= release_0_3_level;
}

/// Below that level a lease is a session of this server's node.
Task<Result<std::string>> open_lease(ServerContext* context) {
  const std::string& node = context->settings->node_name;
  const std::string ttl = format_duration(api::carrier_ttl);
  std::string id = random_uuid();
  Command command{.request_id = id};
  if (has_carriers(*context)) {
    id.insert(0, carrier_id_prefix);
    command = {.body = OpenCarrier{id, ttl}, .request_id = server_request_id()};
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
struct WatchClaim {
  static constexpr ReadStyle style{};
  ClaimStake stake;

  Interest interest() const {
    return {.topics = {{TopicKind::claim, std::to_string(stake.fence)}}, .key_prefixes = {}};
  }
  Evaluation operator()(const PermittedRows& rows, ListOutput&) const {
    const auto claim = find_claim(rows.all(), stake.fence);
    for (const std::string& lock : claim ? claim->locks : std::vector{stake.lock}) {
      auto allowed = rows.check(api::Resource::key, api::Level::write, lock);
      if (!allowed) return Evaluation::refused(std::move(allowed).error());
    }
    Standing standing = stake.holds ? Standing::holds : Standing::waits;
    if (claim && claim->stake(stake.number) != nullptr && !claim->is_revoked) {
      standing = claim->holds ? Standing::holds : Standing::waits;
    } else if (stored_revision(rows.all()) >= stake.number) {  // Else this server is behind.
      standing = can_keep_stakes(rows.all(), stake.lease) ? Standing::gone : Standing::orphaned;
    }
    return {.index = static_cast<std::uint64_t>(standing), .index_is_identity = true};
  }
};

Task<Result<bool>> confirm_stake(ServerContext* context, Requester requester, ClaimStake stake) {
  RenewLock confirmation{.lock = stake.lock, .fence = stake.fence, .confirms = stake.number};
  const auto outcome = co_await commit(context, &requester, {.body = std::move(confirmation)});
  if (!outcome) co_return std::unexpected(outcome.error());
  co_return outcome->done;
}

/// What the client of a claim that is still waiting is told when it gives up.
std::string what_it_waited_for(const ReadRows& rows, const ClaimStake& stake) {
  const auto claim = find_claim(rows, stake.fence);
  return claim ? refusal_text(rows, claim->locks, claim->limit, claim->fence)
               : refusal_text(rows, {stake.lock}, 1, 0);
}

/// In the server's name: the client's token may be gone.
Task<Result<std::string>> release_stake(ServerContext* context, ClaimStake stake) {
  std::string refusal = what_it_waited_for(whole_state(*context).rows(), stake);
  ReleaseLock release{.lock = stake.lock, .fence = stake.fence, .stake = stake.number};
  const auto outcome = co_await commit_as_server(context, {.body = std::move(release)});
  if (!outcome) co_return std::unexpected(outcome.error());
  co_return refusal;
}

class OwnClaimCalls final : public api::ClaimCalls {
 public:
  OwnClaimCalls(ServerContext& context, Requester requester, Command command, bool waits)
      : context_(context),
        requester_(std::move(requester)),
        command_(std::move(command)),
        waits_(waits) {}

  Task<Result<ClaimStake>> take(std::string lease, std::string id) override {
    TakeLock take = *body_as<TakeLock>(command_.body);
    ClaimStake stake{.lock = take.locks.front(),
                     .lease = lease,
                     .is_lasting = !take.session.empty() || take.ttl_ms != 0 || take.refill_us != 0,
                     .has_owner = !take.owner.empty()};
    if (waits_) take.waits_by = lease;
    if (!stake.is_lasting) take.session = lease;
    // An undelivered grant that ends no later than the lease is not worth another write.
    const bool could_linger = stake.has_owner || !take.session.empty() ||
                              std::chrono::milliseconds(take.ttl_ms) > 2 * api::carrier_ttl;
    take.is_provisional = waits_ && stake.is_lasting && could_linger && is_carrier_id(lease);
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
    stake.fence = outcome->fence;
    stake.number = outcome->revision;
    stake.holds = outcome->done;
    stake.needs_confirmation = take.is_provisional && !stake.holds;
    co_return stake;
  }

  Task<Result<Standing>> watch(ClaimStake stake, Standing known,
                               std::shared_ptr<api::CallCancel> cancel) override {
    if (is_cut_off(context_.replica)) co_return std::unexpected(cut_off_error());
    stake.holds = stake.holds || known == Standing::holds;
    const WatchClaim query{std::move(stake)};
    ListOutput output;
    std::optional<Evaluation> found = evaluate_now(context_, requester_, query, output);
    const auto index = static_cast<std::uint64_t>(known);
    if (!found || (!found->error && found->index == index)) {
      const auto next = std::make_shared<AwaitedEvaluation>(context_.loop);
      subscribe(context_, *next,
                {.identity = "stake " + std::to_string(query.stake.number),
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
    co_return static_cast<Standing>(found->index);
  }

  Task<Result<bool>> confirm(ClaimStake stake) override {
    return confirm_stake(&context_, requester_, std::move(stake));
  }
  Task<Result<std::string>> release(ClaimStake stake) override {
    return release_stake(&context_, std::move(stake));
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
  if (!has_carriers(*context)) co_return api::text_response(404, "the feature level is too low");
  co_return answer_text(co_await open_lease(context));
}

Task<api::Response> renew_for_agent(ServerContext* context, Requester, api::Request request,
                                    std::string) {
  if (!is_carrier_id(request.body)) co_return answer_whether(false);
  co_return answer_whether(co_await context->renewals.renew(request.body));
}

Task<api::Response> watch_for_agent(ServerContext* context, Requester requester,
                                    api::Request request, std::string) {
  auto stake = api::decode_record<ClaimStake>(request.body);
  if (!stake) return refused(ErrorCode::bad_request, stake.error().message);
  // Parameters tell queries apart.
  request.query.push_back({"stake", request.body});
  return serve_read(context, std::move(requester), std::move(request),
                    WatchClaim{std::move(*stake)});
}

Task<api::Response> confirm_for_agent(ServerContext* context, Requester requester,
                                      api::Request request, std::string) {
  auto stake = api::decode_record<ClaimStake>(request.body);
  if (!stake) co_return api::text_response(400, stake.error().message);
  co_return answer_whether(co_await confirm_stake(context, requester, std::move(*stake)));
}

/// A node may end what depends on its lease, whose id no other node knows. For any other stake it
/// needs its client's right.
Task<api::Response> release_for_agent(ServerContext* context, Requester requester,
                                      api::Request request, std::string) {
  auto stake = api::decode_record<ClaimStake>(request.body);
  if (!stake || stake->number == 0) co_return api::text_response(400, "the call names no stake");
  const auto turn = co_await wait_for_turn(context, &requester, api::ReadOptions{});
  if (!turn) co_return api::error_response(turn.error());
  const auto claim = find_claim(whole_state(*context).rows(), stake->fence);
  const Stake* known = claim ? claim->stake(stake->number) : nullptr;
  const bool is_its_own = known != nullptr && is_carrier_id(stake->lease) &&
                          (known->session == stake->lease || known->waits_by == stake->lease);
  for (const std::string& lock : claim ? claim->locks : std::vector{stake->lock}) {
    const auto allowed =
        check_right(*context, requester, api::Resource::key, api::Level::write, lock);
    if (!allowed && !is_its_own) co_return api::error_response(allowed.error());
  }
  co_return answer_text(co_await release_stake(context, std::move(*stake)));
}

constexpr Endpoint claim_endpoints[] = {
    {api::Method::put, api::open_lease_path, open_for_agent, Right::none},
    {api::Method::put, api::renew_lease_path, renew_for_agent, Right::none},
    {api::Method::get, api::watch_claim_path, watch_for_agent, Right::parts},
    {api::Method::put, api::confirm_claim_path, confirm_for_agent, Right::parts},
    {api::Method::put, api::release_claim_path, release_for_agent, Right::parts},
};

}  // namespace

api::ClaimCarrier& carrier_of(ServerContext& context) {
  if (context.carrier == nullptr) {
    context.carrier = std::make_shared<api::ClaimCarrier>(context.loop, context.clock,
                                                          std::make_unique<OwnLeaseCalls>(context));
  }
  return *context.carrier;
}

std::shared_ptr<api::ClaimCalls> claim_calls(ServerContext& context, Requester requester,
                                             Command command, bool waits) {
  return std::make_shared<OwnClaimCalls>(context, std::move(requester), std::move(command), waits);
}

void add_claim_routes(api::Router& router, ServerContext& context) {
  add_endpoints(router, context, claim_endpoints);
}

}  // namespace conclave::daemon
