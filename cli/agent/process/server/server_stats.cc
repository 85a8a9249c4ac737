// What /v1/agent/self and /v1/agent/ready say about Raft on a server.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/reason_text.h"
#include "daemon/server/server.h"
#include "daemon/replica/replica.h"
#include "daemon/tables/single_rows.h"
#include "raft/core/configuration.h"

namespace conclave::cli {
namespace {

std::string_view role_text(raft::Role role) {
  switch (role) {
    case raft::Role::leader:
      return "Leader";
    case raft::Role::follower:
      return "Follower";
    case raft::Role::pre_candidate:
    case raft::Role::candidate:
      return "Candidate";
  }
  return "Unknown";
}

}  // namespace

Task<agent::ServerStats> ServerPart::stats() {
  const daemon::LeaderInfo leader = replica_.leader();
  agent::ServerStats stats;
  stats.leader = leader.is_leader;
  stats.leader_address = leader.leader_address;
  stats.datacenters = federation_.view()->others.size() + 1;
  if (!consensus_) {
    stats.raft = {{"state", "Follower"},
                  {"last_contact", "never"},
                  {"num_peers", "0"},
                  {"protocol_version", "3"}};
    co_return stats;
  }
  const raft::Node& node = consensus_->host().node();
  const auto number = [](std::uint64_t value) { return std::to_string(value); };
  daemon::ReadPermit contact;
  replica_.read_permit_now(api::Consistency::stale, contact);
  const Nanos silence = std::chrono::milliseconds(contact.last_contact_ms);
  stats.raft = {
      {"state", std::string(role_text(node.role()))},
      {"term", number(node.current_term().value)},
      {"last_contact", leader.is_leader ? "0" : format_duration(silence)},
      {"last_log_index", number(node.last_index().value)},
      {"commit_index", number(node.commit_index().value)},
      {"applied_index", number(store_->applied().index)},
      {"fsm_pending", number(node.commit_index().value - store_->applied().index)},
      {"num_peers", number(std::max<std::size_t>(node.configuration().servers.size(), 1) - 1)},
      {"latest_configuration_index", number(node.configuration_index().value)},
      {"protocol_version", "3"},
  };
  co_return stats;
}

Task<Result<void>> ServerPart::check_ready() {
  const daemon::ReadinessFacts facts = daemon::readiness_facts(replica_);
  if (!consensus_ || !daemon::hears_leader(facts)) co_return fail_without_leader();
  if (!daemon::serves_stale_reads(facts))
    co_return fail(ErrorCode::unavailable, daemon::why_not_ready(facts));
  const auto check_vote = [this]() -> Result<void> {
    if (!consensus_) return fail_without_leader();
    const raft::Server* self = raft::find_member(consensus_->host().node().configuration(),
                                                 {identity_.node_id}, log_identity_.incarnation);
    const std::string zone_tag = daemon::read_autopilot(reader_->open().rows())
                                     .value_or(api::AutopilotConfig{})
                                     .redundancy_zone_tag;
    const bool may_stand_by = config_.read_replica || config_.node_meta.contains(zone_tag);
    if (self != nullptr && (self->suffrage == raft::Suffrage::voter || may_stand_by)) return {};
    return fail(ErrorCode::unavailable, "this server is not a voter yet");
  };
  CONCLAVE_CO_TRY(check_vote());
  // A majority confirms the leader, and this server applies all that was committed.
  CONCLAVE_CO_TRY(co_await replica_.read_permit(api::Consistency::consistent));
  // A server that returns after its removal learns only now that it has lost its vote.
  co_return check_vote();
}

}  // namespace conclave::cli
