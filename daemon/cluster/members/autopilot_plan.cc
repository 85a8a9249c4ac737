#include "daemon/cluster/members/autopilot_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "base/core/thresholds.h"

namespace conclave::daemon {
namespace {

using Kind = raft::MembershipChange::Kind;
using Status = api::MemberStatus;

Status status_of(const ServerFacts& server) {
  if (server.is_leader) return Status::alive;
  return server.member ? static_cast<Status>(server.member->status) : Status::none;
}

bool is_alive(const ServerFacts& server) {
  return status_of(server) == Status::alive ||
         (status_of(server) == Status::none && server.heard.answered);
}

bool is_dead(const ServerFacts& server, const AutopilotFacts& facts) {
  if (server.is_leader) return false;
  if (status_of(server) == Status::left) return true;
  if (!facts.config.cleanup_dead_servers || server.heard.ago < thresholds.dead_server) return false;
  if (!server.member) return true;
  const auto grace =
      static_cast<std::uint64_t>(thresholds.dead_server / std::chrono::milliseconds(1));
  return status_of(server) == Status::failed &&
         facts.now_ms >= server.member->since_time_ms + grace;
}

std::size_t voters_of(const AutopilotFacts& facts) {
  return static_cast<std::size_t>(std::ranges::count_if(facts.servers, &ServerFacts::is_voter));
}

/// Why these voters may not go; "" if they may.
std::string objection(const AutopilotFacts& facts, std::size_t dead_voters) {
  const std::size_t remaining = voters_of(facts) - dead_voters;
  const auto alive = static_cast<std::size_t>(std::ranges::count_if(
      facts.servers, [](const ServerFacts& s) { return s.is_voter() && is_alive(s); }));
  if (remaining < std::max<std::uint64_t>(facts.config.min_quorum, 1)) {
    return fmt::format("not removing dead servers: {} voters would remain and min_quorum is {}",
                       remaining, facts.config.min_quorum);
  }
  if (alive < remaining / 2 + 1) {
    return fmt::format(
        "not removing dead servers: only {} of the {} voters that would remain are alive", alive,
        remaining);
  }
  return {};
}

bool may_vote(const ServerFacts& server, const AutopilotFacts& facts) {
  if (server.is_read_replica() || !is_alive(server) || is_dead(server, facts)) return false;
  // While the log is short, Raft counts a silent new learner as caught up for an election timeout.
  if (!server.is_voter() && !server.heard.answered) return false;
  return server.is_voter() || (server.caught_up_for >= facts.config.server_stabilization_time &&
                               server.caught_up_for > Nanos{0});
}

struct Electorate {
  std::vector<const ServerFacts*> voters;  ///< The living servers that are to vote.
  bool is_complete = false;                ///< They are as many as wanted.
};

Electorate electorate_of(const AutopilotFacts& facts) {
  constexpr std::size_t voters_min = 3;
  std::set<std::string> zones;
  std::vector<const ServerFacts*> candidates;
  for (const ServerFacts& server : facts.servers) {
    if (!server.zone.empty() && !server.is_read_replica()) zones.insert(server.zone);
    if (may_vote(server, facts)) candidates.push_back(&server);
  }
  // A vote changes hands only if it must.
  std::ranges::sort(candidates, {}, [](const ServerFacts* one) {
    return std::tuple(!one->is_leader, !one->is_voter(), one);
  });
  Electorate chosen;
  std::vector<const ServerFacts*> spares;
  std::size_t wanted = zones.size();
  for (const ServerFacts* server : candidates) {
    if (server->zone.empty()) ++wanted;
    (server->zone.empty() || zones.erase(server->zone) > 0 ? chosen.voters : spares)
        .push_back(server);
  }
  wanted = std::max<std::size_t>({wanted, voters_min, facts.config.min_quorum});
  for (const ServerFacts* server : spares) {
    if (chosen.voters.size() < wanted) chosen.voters.push_back(server);
  }
  chosen.is_complete = chosen.voters.size() >= wanted;
  return chosen;
}

/// Takes the votes of read replicas, and of the servers in zones that others have replaced.
void plan_demotions(const AutopilotFacts& facts, const Electorate& chosen, AutopilotPlan& plan) {
  // The change needs a majority of the new voters, so they must be known to respond.
  const auto responds = [&](const ServerFacts* one) { return is_healthy(*one, facts); };
  if (chosen.voters.empty() || !std::ranges::all_of(chosen.voters, responds)) return;
  std::vector<const ServerFacts*> demoted;
  std::size_t staying = chosen.voters.size();
  for (const ServerFacts& server : facts.servers) {
    if (!server.is_voter() || std::ranges::count(chosen.voters, &server) > 0) continue;
    if (server.is_read_replica() || (!server.zone.empty() && chosen.is_complete)) {
      demoted.push_back(&server);
    } else {
      ++staying;
    }
  }
  if (chosen.voters.size() <= staying / 2 || staying < facts.config.min_quorum) return;
  if (std::ranges::any_of(demoted, &ServerFacts::is_leader)) {
    if (chosen.voters.front()->is_voter()) plan.successor = chosen.voters.front()->server.id.value;
    return;
  }
  for (const ServerFacts* server : demoted) plan.changes.push_back({Kind::demote, server->server});
}

}  // namespace

bool is_healthy(const ServerFacts& server, const AutopilotFacts& facts) {
  if (server.is_leader) return true;
  return is_alive(server) && server.heard.answered && !server.is_behind &&
         server.heard.ago <= facts.config.last_contact_threshold + 2 * facts.heartbeat &&
         server.last_index + facts.config.max_trailing_logs >= facts.leader_last_index;
}

std::int64_t failure_tolerance(const AutopilotFacts& facts) {
  const auto healthy = std::ranges::count_if(facts.servers, [&](const ServerFacts& server) {
    return server.is_voter() && is_healthy(server, facts);
  });
  const auto quorum = static_cast<std::int64_t>(voters_of(facts) / 2 + 1);
  return std::max<std::int64_t>(healthy - quorum, 0);
}

AutopilotPlan autopilot_plan(const AutopilotFacts& facts) {
  AutopilotPlan plan;
  const Electorate chosen = electorate_of(facts);
  std::vector<const ServerFacts*> dead_voters;
  const auto remove = [&](const ServerFacts& server) {
    plan.changes.push_back({Kind::remove, server.server});
    if (server.member) plan.removed.push_back(server.member->name);
  };
  for (const ServerFacts& server : facts.servers) {
    if (is_dead(server, facts)) {
      if (server.is_voter()) {
        dead_voters.push_back(&server);
      } else {
        remove(server);
      }
    } else if (!server.is_voter() && std::ranges::count(chosen.voters, &server) > 0) {
      plan.changes.push_back({Kind::promote, server.server});
    }
  }
  if (!dead_voters.empty()) plan.blocked = objection(facts, dead_voters.size());
  if (dead_voters.empty() || !plan.blocked.empty()) {
    plan_demotions(facts, chosen, plan);
  } else {
    for (const ServerFacts* server : dead_voters) remove(*server);
  }
  return plan;
}

void Stability::note(const AutopilotFacts& facts, Nanos wall_now) {
  std::vector<std::pair<std::string, State>> next;
  for (const ServerFacts& server : facts.servers) {
    const std::string& id = server.server.id.value;
    const bool healthy = is_healthy(server, facts);
    const auto at = std::ranges::find(states_, id, &std::pair<std::string, State>::first);
    const bool same = at != states_.end() && at->second.healthy == healthy;
    next.emplace_back(id, same ? at->second : State{healthy, wall_now});
  }
  states_ = std::move(next);
}

Stability::State Stability::of(const std::string& id) const {
  const auto at = std::ranges::find(states_, id, &std::pair<std::string, State>::first);
  return at == states_.end() ? State{} : at->second;
}

}  // namespace conclave::daemon
