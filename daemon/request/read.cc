#include "daemon/request/read.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/audit/entry.h"
#include "daemon/request/authorization/command_permissions.h"
#include "daemon/request/path.h"
#include "daemon/request/watch/awaited_evaluation.h"
#include "daemon/state/state_machine.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

namespace {

bool is_too_stale(const ReadBarrier& barrier) {
  return barrier.options.mode == api::Consistency::stale && barrier.options.max_stale.has_value() &&
         std::chrono::milliseconds(barrier.permit.last_contact_ms) > *barrier.options.max_stale;
}

/// Adds the token to the query identity, because different tokens can see different results.
void add_token(std::string& identity, std::string_view token) {
  identity.append(1, '\0').append(token);
}

/// Longer than the hub's deadline slack, so that the token has expired when the subscriber wakes.
constexpr Nanos after_the_end = std::chrono::milliseconds(5);

}  // namespace

bool try_barrier(AccessContext& context, const Requester& /*requester*/, ReadBarrier& barrier) {
  return context.replica.read_permit_now(barrier.options.mode, barrier.permit) &&
         !is_too_stale(barrier);
}

Task<Result<ReadBarrier>> await_barrier(AccessContext* context, const Requester* requester,
                                        api::ReadOptions options) {
  ReadBarrier barrier{.options = std::move(options), .permit = {}};
  for (;;) {
    auto permit = co_await context->replica.read_permit(barrier.options.mode);
    if (!permit.has_value()) co_return std::unexpected(std::move(permit).error());
    // Many reads may have waited for the same permit.
    if (requester != nullptr) CONCLAVE_CO_TRY(co_await await_turn(context, requester));
    barrier.permit = *permit;
    if (!is_too_stale(barrier)) co_return barrier;
    barrier.options.mode = api::Consistency::standard;
  }
}

Task<Result<ReadBarrier>> await_cached_barrier(AccessContext* context, const Requester* requester,
                                               std::string identity, CacheControl control,
                                               api::ReadOptions options) {
  if (context->settings->acl.enabled) add_token(identity, requester->token);
  const bool asked_before = context->cached_reads.note(identity);
  ReadBarrier here{.options = options, .permit = {}};
  const bool is_here =
      asked_before && context->replica.read_permit_now(Consistency::stale, here.permit);
  if (is_here) here.hit_age = std::chrono::milliseconds(here.permit.last_contact_ms);
  const bool is_young = !control.max_age || here.hit_age <= control.max_age;
  if (is_here && is_young && !control.must_revalidate) co_return here;
  auto fresh = co_await await_barrier(context, requester, std::move(options));
  if (!fresh.has_value() && is_here && *here.hit_age < control.stale_if_error) co_return here;
  co_return fresh;
}

Evaluation evaluate_as(AccessContext& context, const Requester& requester, const ReadRows& rows,
                       FunctionRef<Evaluation(const PermittedRows&)> ask) {
  if (!context.settings->acl.enabled) return ask(PermittedRows(rows));
  const Nanos now = context.clock.wall_now();
  auto cached = grant_at(context, requester, now);
  if (!cached.has_value()) return Evaluation::refused(std::move(cached).error());
  const PermittedRows permitted(rows, *cached->grant, context.settings->grant_settings(), now);
  return evaluate_permitted(permitted, !requester.token.empty(), ask);
}

Evaluation evaluate_as(AccessContext& context, const Requester& requester,
                       FunctionRef<Evaluation(const PermittedRows&)> ask) {
  return evaluate_as(context, requester, whole_state(context).rows(), ask);
}

CacheLookup look_up_response(AccessContext& context, const Requester& requester,
                             std::string identity) {
  CacheLookup lookup;
  RegistryView view;
  if (context.settings->acl.enabled) {
    const auto cached = grant_now(context, requester);
    if (!cached.has_value()) return lookup;  // The evaluation will report the error.
    view = cached->view;
  }
  lookup.key = {std::move(identity), std::move(view), !requester.token.empty()};
  lookup.revision = read_meta(whole_state(context).rows()).revision;
  lookup.result = Guard::open(context.hub).response_cache().find(lookup.key, lookup.revision);
  if (lookup.result != nullptr) context.reads.add();
  return lookup;
}

void cache_response(AccessContext& context, const CacheLookup& lookup, Interest interest,
                    std::shared_ptr<const Evaluation> result) {
  Guard::open(context.hub)
      .response_cache()
      .insert(lookup.key, std::move(interest), std::move(result), lookup.revision);
}

void subscribe(AccessContext& context, Subscriber& subscriber, SubscriptionQuery subscription,
               WakeCondition known, bool is_large) {
  PermittedQuery& query = subscription.query;
  std::optional<Nanos> token_end;
  if (query.has_acl_) {
    token_end = Nanos::max();
    add_token(subscription.identity, query.token_);
    subscription.interest.topics.push_back({TopicKind::acl, ""});
    if (query.expires_at_ != Nanos::max()) {
      const Nanos left = query.expires_at_ - context.clock.wall_now();
      token_end = context.clock.boot_now() + left;
      known.deadline = std::min(known.deadline, *token_end + after_the_end);
    }
  }
  WatchedQuery watched{.identity = std::move(subscription.identity),
                       .interest = std::move(subscription.interest),
                       .evaluate = std::move(query.evaluate_),
                       .cache_key = std::move(subscription.cache_key),
                       .token_end = token_end};
  WatchHub& hub = Guard::open(context.hub);
  if (is_large) {
    hub.subscribe_large(subscriber, std::move(watched), known);
  } else {
    hub.subscribe(subscriber, std::move(watched), known);
  }
}

Task<std::shared_ptr<const Evaluation>> evaluate_anywhere(AccessContext* context,
                                                          const Requester* requester,
                                                          std::string identity, AnyQuery query) {
  ListOutput output;
  if (auto found = evaluate_now(*context, *requester, query, output)) {
    found->body.text = std::make_shared<const std::string>(std::move(output.text()));
    co_return std::make_shared<const Evaluation>(std::move(*found));
  }
  AwaitedEvaluation large(context->loop);
  subscribe(*context, large,
            {.identity = std::move(identity),
             .interest = {},
             .query = PermittedQuery(*context, *requester, std::move(query))},
            {}, true);
  co_return co_await large.wait();
}

Result<TxnRead> read_txn_now(AccessContext& context, const Requester& requester, const Txn& txn) {
  context.reads.add();
  // The request is a PUT, but changes nothing.
  if (requester.audit != nullptr) requester.audit->is_decision = false;
  if (!context.settings->acl.enabled) {
    return TxnRead{.outcome = read_txn(txn, whole_state(context).rows())};
  }
  CONCLAVE_TRY_ASSIGN(const CachedGrant cached, grant_now(context, requester));
  TxnRead read{.outcome = {.txn_errors = permission_errors(context, *cached.grant, txn)}};
  read.is_refused = !read.outcome.txn_errors.empty();
  if (read.is_refused) {
    note_refusal(requester);
    return read;
  }
  read.outcome = read_txn(txn, whole_state(context).rows());
  read.is_filtered = hide_results(*cached.grant, read.outcome) && !requester.token.empty();
  return read;
}

bool CachedReads::note(const std::string& identity) {
  if (asked_.use(identity) != nullptr) return true;
  asked_.insert(identity, {});
  if (asked_.size() > capacity) asked_.erase(asked_.oldest());
  return false;
}

}  // namespace conclave::daemon
