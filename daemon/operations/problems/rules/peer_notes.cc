// What an operator should know about other nodes, but what must not fire an alert. Any host can
// cause a refusal.

#include <fmt/format.h>

#include <chrono>

#include "daemon/operations/problems/rules/rule.h"

namespace conclave::daemon::problems {

bool awaits_vote(const ServerFacts& server, Nanos unix_now) {
  constexpr Nanos wait_max = std::chrono::minutes(1);
  const auto& health = server.health;
  return !server.is_voter && !server.is_unreachable && health && !health->is_read_replica &&
         (health->healthy || health->caught_up) && unix_now - health->stable_since < wait_max;
}

std::vector<std::string> peer_notes(const Facts& facts) {
  std::vector<std::string> notes;
  for (const ServerFacts& server : facts.servers) {
    if (awaits_vote(server, facts.now)) {
      notes.push_back(
          fmt::format("Servers: {} has just joined, and does not vote yet.", server.name));
    }
  }
  for (const NodeFacts& node : facts.nodes) {
    for (const auto& [peer, reason] : node.refused_calls) {
      notes.push_back(fmt::format("Refusal: {} called {}: {}", node.name, peer, reason));
    }
    for (const auto& [peer, reason] : node.refused_callers) {
      notes.push_back(fmt::format("Refusal: {} called {}: {}", peer, node.name, reason));
    }
  }
  return notes;
}

}  // namespace conclave::daemon::problems
