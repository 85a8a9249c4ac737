#include "daemon/etcd/service/writing.h"

#include <chrono>
#include <string>
#include <utility>
#include <variant>

#include "api/audit/entry.h"
#include "base/run/sleep.h"
#include "daemon/etcd/service/authorization.h"
#include "daemon/etcd/service/reading.h"
#include "daemon/request/authorization/command_permissions.h"
#include "daemon/request/write.h"
#include "daemon/state/etcd/changes.h"

namespace conclave::daemon::etcd {
namespace {

constexpr Nanos busy_wait_max = std::chrono::minutes(1);
constexpr Nanos busy_poll_interval = std::chrono::milliseconds(10);

void note_acknowledged(ServerStatus& facts, std::int64_t revision) {
  std::int64_t told = facts.acknowledged_revision;
  while (told < revision && !facts.acknowledged_revision.compare_exchange_weak(told, revision)) {
  }
}

/// False if the deadline has passed.
Task<bool> await_pending_delete(Keyspace* keyspace, Nanos deadline) {
  do {
    if (keyspace->context.clock.boot_now() >= deadline) co_return false;
    co_await sleep_for(keyspace->context.loop, busy_poll_interval);
  } while (keyspace->summary().pending_revision != 0);
  co_return true;
}

}  // namespace

Task<GrpcResult<Outcome>> commit_change(Keyspace* keyspace, const Client* client,
                                        const EtcdChange* change) {
  const auto is_permitted = [change](const Permissions& permissions, const ReadRows& rows) {
    return permits(permissions, rows, *change);
  };
  // Also for the methods that only sometimes write.
  api::AuditEntry* const audit = client->requester.audit;
  if (audit != nullptr && !std::holds_alternative<EtcdRenew>(*change)) audit->is_decision = true;
  const auto caller = co_await authorize(keyspace, client, is_permitted);
  if (!caller) {
    note_changes(client->requester, EtcdCommand{*change, {}});
    co_return std::unexpected(caller.error());
  }
  if (keyspace->facts.awaits_upgrade)
    co_return api::fail_call(GrpcCode::failed_precondition, std::string(upgrade_needed));
  for (Nanos deadline{};;) {
    auto outcome =
        co_await commit(&keyspace->context, &client->requester,
                        {.body = EtcdCommand{*change, *caller}}, {.is_authorized = true});
    if (!outcome) co_return std::unexpected(status_of(outcome.error()));
    if (outcome->etcd.fault == EtcdError::none) {
      if (audit != nullptr && audit->revision != 0)
        audit->revision = static_cast<std::uint64_t>(outcome->etcd.revision);
      note_acknowledged(keyspace->facts, outcome->etcd.revision);
      co_return std::move(*outcome);
    }
    if (deadline == Nanos{}) deadline = keyspace->context.clock.boot_now() + busy_wait_max;
    if (outcome->etcd.fault != EtcdError::busy ||
        !co_await await_pending_delete(keyspace, deadline))
      co_return fail_with(outcome->etcd.fault);
  }
}

Task<GrpcResult<Outcome>> commit_and_apply(Keyspace* keyspace, const Client* client,
                                           EtcdChange change) {
  auto outcome = co_await commit_change(keyspace, client, &change);
  // If the leader is lost now, the change is made all the same.
  if (outcome) static_cast<void>(co_await await_leader(keyspace, nullptr));
  co_return outcome;
}

Task<GrpcResult<HeaderResponse>> commit_for_header(Keyspace* keyspace, const Client* client,
                                                   EtcdChange change) {
  CONCLAVE_CO_TRY_ASSIGN(const auto outcome,
                         co_await commit_and_apply(keyspace, client, std::move(change)));
  co_return HeaderResponse{keyspace->header(outcome.etcd.revision)};
}

}  // namespace conclave::daemon::etcd
