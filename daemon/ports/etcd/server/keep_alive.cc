#include "daemon/ports/etcd/server/keep_alive.h"

#include <chrono>
#include <optional>
#include <utility>

#include "base/run/condition.h"
#include "base/run/sleep.h"
#include "daemon/ports/etcd/service/leases.h"

namespace conclave::daemon::etcd {
namespace {

/// Renewals never wait for a turn, so the stream itself lets other tasks run after so many.
constexpr std::size_t renewals_per_turn = 32;
/// About what the coroutines of a renewal take.
constexpr std::size_t renewal_bytes = 4 << 10;

struct Renewals {
  Call* call;
  Condition all_ended{call->keyspace()->context.loop};
  std::size_t running = 0;
  std::optional<GrpcStatus> failure = {};
};

Task<void> renew_and_respond(Renewals* renewals, LeaseId request) {
  Call* const call = renewals->call;
  const HeldMemory held(call->grpc.exchange().request.connection, MemoryUse::input, renewal_bytes);
  auto renewed = co_await renew_lease(call->keyspace(), &call->client, request);
  if (renewed) {
    call->grpc.send(*renewed);
  } else if (!renewals->failure) {
    renewals->failure = std::move(renewed).error();
  }
  if (--renewals->running == 0) renewals->all_ended.notify_one();
  call->grpc.exchange().wake();
}

Task<GrpcResult<void>> begin_renewals(Renewals* renewals) {
  Call* const call = renewals->call;
  Loop& loop = call->keyspace()->context.loop;
  for (std::size_t begun = 0; !renewals->failure;) {
    if (renewals->running < renewals_max && has_room(*call)) {
      CONCLAVE_CO_TRY_ASSIGN(const auto request, call->grpc.take<LeaseId>());
      if (request) {
        ++renewals->running;
        loop.spawn("lease renewal", renew_and_respond(renewals, *request));
        if (++begun % renewals_per_turn == 0) co_await yield_turn(loop);
        continue;
      }
      if (call->grpc.is_drained()) break;
    }
    if (auto reason = call->interruption()) co_return std::unexpected(std::move(*reason));
    co_await call->wait();
  }
  co_return GrpcResult<void>();
}

}  // namespace

Task<GrpcResult<void>> keep_alive(Call* call) {
  Renewals renewals{call};
  GrpcResult<void> result = co_await begin_renewals(&renewals);
  // The renewals use this frame, so it waits for them even if the client is gone.
  while (renewals.running > 0) co_await renewals.all_ended.wait_for(std::chrono::minutes(1));
  if (renewals.failure) co_return std::unexpected(std::move(*renewals.failure));
  co_return result;
}

}  // namespace conclave::daemon::etcd
