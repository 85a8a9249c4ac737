#include "daemon/ports/etcd/service/status.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "daemon/core/request/authorization/permissions.h"
#include "daemon/core/tables/row.h"
#include "daemon/ports/etcd/service/authorization.h"
#include "daemon/ports/etcd/service/reading.h"
#include "daemon/ports/etcd/service/writing.h"

namespace conclave::daemon::etcd {

std::vector<AlarmMember> active_alarms(const Keyspace& keyspace) {
  std::vector<AlarmMember> alarms = keyspace.summary().alarms;
  const AlarmMember own{keyspace.facts.member_id, AlarmType::no_space};
  if (keyspace.facts.is_out_of_space && std::ranges::count(alarms, own) == 0) alarms.push_back(own);
  return alarms;
}

std::string client_url_of(const Keyspace& keyspace, std::string_view node_id) {
  if (member_id_of(node_id) == keyspace.facts.member_id) return keyspace.options.client_url;
  return read_row<ServerUrl>(whole_state(keyspace.context).rows(), server_url_key(node_id))
      .value_or(ServerUrl{})
      .url;
}

Task<GrpcResult<StatusResponse>> server_status(Keyspace* keyspace, const Client* client,
                                               EmptyMessage) {
  CONCLAVE_CO_TRY(co_await authorize(keyspace, client, needs_identity));
  const LeaderInfo leader = keyspace->context.replica.leader();
  const ServerStatus& facts = keyspace->facts;
  const std::uint64_t applied = whole_state(keyspace->context).applied().index;
  StatusResponse status{.header = keyspace->header(),
                        .version = std::string(api_version),
                        .db_size = static_cast<std::int64_t>(facts.file_bytes),
                        .leader = leader.leader_id.empty() ? 0 : member_id_of(leader.leader_id),
                        .raft_index = std::max(facts.commit_index.load(), applied),
                        .raft_term = std::max(leader.term, facts.term.load()),
                        .raft_applied_index = applied,
                        .db_size_in_use = static_cast<std::int64_t>(facts.used_bytes),
                        .storage_version = std::string(api_version),
                        .db_size_quota = static_cast<std::int64_t>(facts.capacity_bytes)};
  if (status.leader == 0) status.errors.emplace_back(status_of(EtcdError::no_leader).message);
  for (const AlarmMember& active : active_alarms(*keyspace)) {
    status.errors.emplace_back(
        fmt::format("memberID:{} alarm:{}", active.member_id,
                    names_of(active.alarm).at(std::to_underlying(active.alarm))));
  }
  co_return status;
}

Task<GrpcResult<AlarmResponse>> alarm(Keyspace* keyspace, const Client* client,
                                      AlarmRequest request) {
  if (request.action > AlarmAction::deactivate || request.alarm > AlarmType::corrupt)
    co_return api::fail_call(GrpcCode::invalid_argument, "unknown alarm or action");
  std::vector<AlarmMember> alarms;
  if (request.action == AlarmAction::get) {
    CONCLAVE_CO_TRY(co_await await_leader(keyspace, client));
    CONCLAVE_CO_TRY(co_await authorize(keyspace, client, needs_identity));
    alarms = active_alarms(*keyspace);
    std::erase_if(alarms, [&](const AlarmMember& one) {
      return request.alarm != AlarmType::none && one.alarm != request.alarm;
    });
  } else {
    const EtcdAlarm change{
        {request.member_id, request.alarm},
        request.action == AlarmAction::activate && request.alarm != AlarmType::none};
    CONCLAVE_CO_TRY_ASSIGN(const auto outcome, co_await commit_and_apply(keyspace, client, change));
    if (outcome.done) alarms.push_back(change.alarm);
  }
  co_return AlarmResponse{keyspace->header(), std::move(alarms)};
}

}  // namespace conclave::daemon::etcd
