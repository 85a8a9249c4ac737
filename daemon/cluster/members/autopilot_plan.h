#pragma once

/// Autopilot's decisions: who is healthy, who gets a vote, who is removed. Pure.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "api/model/autopilot.h"
#include "api/model/member.h"
#include "base/core/duration.h"
#include "daemon/cluster/members/reconcile.h"
#include "raft/core/membership.h"
#include "raft/core/types.h"

namespace conclave::daemon {

/// One server of the configuration, as the leader sees it.
struct ServerFacts {
  raft::Server server;
  bool is_leader = false;
  /// nullopt: it never announced itself.
  std::optional<api::Member> member;
  Heard heard;  ///< Of the others.
  std::uint64_t last_term = 0;
  std::uint64_t last_index = 0;
  Nanos caught_up_for{};  ///< Of a learner.
  std::uint64_t percent_received = 0;
  std::string zone = {};      ///< Its redundancy zone; "" = none.
  bool is_behind = false;     ///< Its log has lacked committed entries for seconds.
  bool regains_vote = false;  ///< It is a learner that took a voter's place, as after a lost disk.

  bool is_voter() const { return server.suffrage == raft::Suffrage::voter; }
  bool is_read_replica() const { return member && member->tags.contains("read_replica"); }
};

struct AutopilotFacts {
  std::vector<ServerFacts> servers;
  api::AutopilotConfig config;
  std::uint64_t now_ms = 0;  ///< Cluster time.
  std::uint64_t leader_last_index = 0;
  /// How often a leader that has nothing to say is heard.
  Nanos heartbeat{};
};

/// Alive, heard within LastContactThreshold, within MaxTrailingLogs and not behind. A healthy
/// server is heard once in a heartbeat, so the threshold counts from two of these on: whatever
/// raft_multiplier is, nobody is unhealthy for being idle.
bool is_healthy(const ServerFacts& server, const AutopilotFacts& facts);
/// How many more voters may fail.
std::int64_t failure_tolerance(const AutopilotFacts& facts);

struct AutopilotPlan {
  std::vector<raft::MembershipChange> changes;
  std::vector<std::string> removed;  ///< Names of members that have left with it.
  std::string successor;  ///< The leader is a read replica, and hands over to this server.
  std::string blocked;    ///< Why dead servers stay: one sentence, or "".
};

/// Learners that were caught up for ServerStabilizationTime get their vote, unless they are read
/// replicas or spares. Each redundancy zone has one voter, and spares replace those that fail. They
/// also make up for a zone that has none left, and for fewer than three zones.
///
/// Servers that left are removed. With CleanupDeadServers, so are those that failed a minute ago,
/// and a failed voter as soon as a learner can take its vote.
///
/// No failure makes the cluster smaller: three voters stay three, and five stay five, so that any
/// majority of them can serve later. Only MinQuorum permits a smaller size.
AutopilotPlan autopilot_plan(const AutopilotFacts& facts);

/// When each server's health last changed, by id; wall time. In the leader's memory.
class Stability {
 public:
  struct State {
    bool healthy = false;
    Nanos since{};
  };
  void note(const AutopilotFacts& facts, Nanos wall_now);
  State of(const std::string& id) const;
  void clear() { states_.clear(); }

 private:
  std::vector<std::pair<std::string, State>> states_;
};

}  // namespace conclave::daemon
