#include "daemon/etcd/server/elections.h"

#include <fmt/format.h>
#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "daemon/etcd/service/events.h"
#include "daemon/etcd/service/kv.h"
#include "daemon/etcd/service/leases.h"

namespace conclave::daemon::etcd {
namespace {

/// Of the lease that the server grants if the request names none.
constexpr std::int64_t default_lease_ttl = 60;

/// In etcd these services are clients of the others, so their errors lose their codes. UNAVAILABLE
/// is kept, because clients retry on it, and so is the end of the call's own deadline.
std::unexpected<GrpcStatus> passed_on(GrpcStatus status) {
  if (status.code != GrpcCode::unavailable && status.code != GrpcCode::deadline_exceeded)
    status.code = GrpcCode::unknown;
  return std::unexpected(std::move(status));
}

std::unexpected<GrpcStatus> election_error(std::string text) {
  return api::fail_call(GrpcCode::unknown, std::move(text));
}

RequestOp op_of(RangeRequest range) {
  return {.request_range = std::move(range), .request_txn = {}};
}
RequestOp op_of(PutRequest put) { return {.request_put = std::move(put), .request_txn = {}}; }
RequestOp op_of(DeleteRangeRequest erase) {
  return {.request_delete_range = std::move(erase), .request_txn = {}};
}

/// Runs `success` if the key was created at that revision (0 = if it does not exist).
Task<GrpcResult<TxnResponse>> if_created_at(Call* call, std::string key, std::int64_t revision,
                                            RequestOp success,
                                            std::vector<RequestOp> failure = {}) {
  TxnRequest request{.compare = {{.target = CompareTarget::create,
                                  .key = std::move(key),
                                  .create_revision = revision}},
                     .success = {std::move(success)},
                     .failure = std::move(failure)};
  return decoded_txn(call->keyspace(), &call->client, std::move(request));
}

RangeRequest oldest_candidate(const std::string& name) {
  return {.key = name + "/",
          .range_end = prefix_end(name + "/"),
          .limit = 1,
          .sort_order = SortOrder::ascend,
          .sort_target = SortTarget::create};
}

/// Returns when one of these ranges may have changed after `revision`.
Task<GrpcResult<void>> await_change(Call* call, std::vector<Interval> ranges,
                                    std::int64_t revision) {
  Keyspace* const keyspace = call->keyspace();
  const CountedWatch counted(*call, ranges.front());
  std::deque<Subscription> subscriptions;
  for (const Interval& keys : ranges)
    subscriptions.emplace_back(keyspace->feed, keys, revision + 1,
                               [call] { call->grpc.exchange().wake(); });
  for (;;) {
    if (auto reason = call->interruption()) co_return std::unexpected(std::move(*reason));
    const auto due = std::ranges::find_if(subscriptions, &Subscription::is_due);
    if (due == subscriptions.end()) {
      co_await call->wait();
      continue;
    }
    CONCLAVE_CO_TRY(co_await await_room(call));
    CONCLAVE_CO_TRY_ASSIGN(const auto events, co_await read_events(keyspace, &call->client, &*due,
                                                                   {}, due->through()));
    if (events.batch.events > 0 || events.batch.compact_revision != 0) co_return GrpcResult<void>();
  }
}

/// Creates the client's key, unless it is there.
Task<GrpcResult<LeaderKey>> enter_queue(Call* call, CampaignRequest request, bool updates_value) {
  if (request.lease == 0) {
    CONCLAVE_CO_TRY_ASSIGN(const auto granted, co_await grant_lease(call->keyspace(), &call->client,
                                                                    {.ttl = default_lease_ttl}));
    request.lease = granted.id;
  }
  LeaderKey own{.name = request.name,
                .key = fmt::format("{}/{:x}", request.name, request.lease),
                .lease = request.lease};
  const RequestOp write =
      op_of(PutRequest{.key = own.key, .value = request.value, .lease = own.lease});
  std::vector<RequestOp> read = {op_of(RangeRequest{.key = own.key})};
  CONCLAVE_CO_TRY_ASSIGN(const auto entered,
                         co_await if_created_at(call, own.key, 0, write, std::move(read)));
  own.rev = entered.header.revision;
  if (entered.succeeded) co_return own;
  const KeyValue& known = entered.responses.front().response_range->kvs.front();
  own.rev = known.create_revision;
  if (!updates_value || known.value == request.value) co_return own;
  CONCLAVE_CO_TRY(co_await if_created_at(call, own.key, own.rev, write));
  co_return own;
}

/// Returns when the key is the oldest. It fails as soon as the key is gone.
Task<GrpcResult<ResponseHeader>> await_turn(Call* call, const LeaderKey* own, const char* expired) {
  RangeRequest ahead = oldest_candidate(own->name);
  ahead.sort_order = SortOrder::descend;
  ahead.serializable = ahead.keys_only = true;
  ahead.max_create_revision = own->rev - 1;
  for (;;) {
    CONCLAVE_CO_TRY_ASSIGN(const auto found,
                           co_await if_created_at(call, own->key, own->rev, op_of(ahead)));
    if (!found.succeeded) co_return election_error(expired);
    const std::vector<KeyValue>& others = found.responses.front().response_range->kvs;
    if (others.empty() && !ahead.serializable) co_return found.header;
    // A server that is cut off must not grant a lock whose lease has ended since.
    ahead.serializable = !others.empty();
    if (others.empty()) continue;
    std::vector<Interval> keys = {{others.front().key}, {own->key}};
    CONCLAVE_CO_TRY(co_await await_change(call, std::move(keys), found.header.revision));
  }
}

Task<GrpcResult<CampaignResponse>> take_turn(Call* call, CampaignRequest request, bool is_lock) {
  // A cancelled call must still find its key and delete it. await_change() ends its wait.
  call->client.requester.cancellation = {};
  const auto own = co_await enter_queue(call, std::move(request), !is_lock);
  if (!own) co_return passed_on(own.error());
  auto header = co_await await_turn(
      call, &*own, is_lock ? "mutex: session is expired" : "election: session is expired");
  // The client may have given up while the last read waited for its turn.
  const auto reason = call->interruption();
  if (header && reason && reason->code != GrpcCode::unavailable) header = std::unexpected(*reason);
  if (header) co_return CampaignResponse{*header, *own};
  // A client whose server stops keeps its place, and asks another one.
  if (!call->grpc.exchange().is_stopping && header.error().code != GrpcCode::unavailable) {
    static_cast<void>(co_await if_created_at(call, own->key, own->rev,
                                             op_of(DeleteRangeRequest{.key = own->key})));
  }
  co_return passed_on(header.error());
}

Task<GrpcResult<TxnResponse>> run_operation(Call* call, RequestOp op) {
  return decoded_txn(call->keyspace(), &call->client, {.success = {std::move(op)}});
}

std::unexpected<GrpcStatus> leader_missing() {
  return election_error(R"("leader" field must be provided)");
}

}  // namespace

Task<GrpcResult<LockResponse>> lock(Call* call, CampaignRequest request) {
  request.value.clear();
  CONCLAVE_CO_TRY_ASSIGN(auto held, co_await take_turn(call, std::move(request), true));
  co_return LockResponse{held.header, std::move(held.leader.key)};
}

Task<GrpcResult<HeaderResponse>> unlock(Call* call, UnlockRequest request) {
  const auto deleted =
      co_await run_operation(call, op_of(DeleteRangeRequest{.key = std::move(request.key)}));
  if (!deleted) co_return passed_on(deleted.error());
  co_return HeaderResponse{deleted->header};
}

Task<GrpcResult<CampaignResponse>> campaign(Call* call, CampaignRequest request) {
  return take_turn(call, std::move(request), false);
}

Task<GrpcResult<HeaderResponse>> proclaim(Call* call, ProclaimRequest request) {
  if (!request.leader) co_return leader_missing();
  const LeaderKey& own = *request.leader;
  if (own.rev <= 0) co_return election_error("election: not leader");
  const auto written = co_await if_created_at(
      call, own.key, own.rev,
      op_of(PutRequest{.key = own.key, .value = request.value, .lease = own.lease}));
  if (!written) co_return passed_on(written.error());
  if (!written->succeeded) co_return election_error("election: not leader");
  co_return HeaderResponse{written->header};
}

Task<GrpcResult<HeaderResponse>> resign(Call* call, ProclaimRequest request) {
  if (!request.leader) co_return leader_missing();
  const LeaderKey& own = *request.leader;
  const auto deleted =
      co_await if_created_at(call, own.key, own.rev, op_of(DeleteRangeRequest{.key = own.key}));
  if (!deleted) co_return passed_on(deleted.error());
  co_return HeaderResponse{deleted->header};
}

Task<GrpcResult<LeaderResponse>> leader(Call* call, LeaderRequest request) {
  const auto found = co_await run_operation(call, op_of(oldest_candidate(request.name)));
  if (!found) co_return passed_on(found.error());
  const std::vector<KeyValue>& oldest = found->responses.front().response_range->kvs;
  if (oldest.empty()) co_return election_error("election: no leader");
  co_return LeaderResponse{found->header, oldest.front()};
}

Task<GrpcResult<void>> observe(Call* call, LeaderRequest request) {
  const RangeRequest candidates = oldest_candidate(request.name);
  for (std::optional<KeyValue> sent;;) {
    if (auto room = co_await await_room(call); !room) co_return room;
    const auto found = co_await run_operation(call, op_of(candidates));
    if (!found) co_return passed_on(found.error());
    const std::vector<KeyValue>& oldest = found->responses.front().response_range->kvs;
    if (!oldest.empty() && oldest.front() != sent)
      call->grpc.send(LeaderResponse{found->header, sent.emplace(oldest.front())});
    std::vector<Interval> keys = {interval_of(candidates)};
    if (auto changed = co_await await_change(call, std::move(keys), found->header.revision);
        !changed)
      co_return changed;
  }
}

}  // namespace conclave::daemon::etcd
