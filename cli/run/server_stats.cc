// What /v1/agent/self says about Raft on a server.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "cli/run/server_part.h"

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
  if (!consensus_) {
    stats.raft = {{"state", "Follower"}, {"num_peers", "0"}, {"protocol_version", "3"}};
    co_return stats;
  }
  const raft::Node& node = consensus_->host().node();
  const auto number = [](std::uint64_t value) { return std::to_string(value); };
  stats.raft = {
      {"state", std::string(role_text(node.role()))},
      {"term", number(node.current_term().value)},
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

}  // namespace conclave::cli
