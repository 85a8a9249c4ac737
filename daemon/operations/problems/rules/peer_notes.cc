// Notes about other nodes. They must not fire an alert, because any host can cause a refusal.

#include <fmt/format.h>

#include <chrono>

#include "base/core/host_port.h"
#include "base/core/humanize.h"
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
  if (facts.security && facts.security->step != "open") {
    for (const api::Member& server : facts.state.dead_servers) {
      notes.push_back(
          fmt::format("Security: {} was removed as dead, but may still rejoin. If its host is "
                      "lost, revoke its certificate with `conclave force-leave {}`.",
                      server.name, shell_operand(server.name)));
    }
  }
  // Omit a refusal as outdated if its peer is a live member, or this agent has found a server.
  const auto is_member = [&](const std::string& host) {
    // A loopback address identifies no member, because all nodes of one machine call from it.
    return !is_loopback(host) && facts.state.live_hosts.contains(host);
  };
  const bool has_server = !facts.is_server && !facts.cut_off;
  for (const NodeFacts& node : facts.nodes) {
    for (const auto& [peer, reason] : node.refused_calls) {
      if (has_server || is_member(split_host_port(peer).value_or(HostPort{}).host)) continue;
      notes.push_back(fmt::format("Refusal: {} called {}: {}", node.name, peer, reason));
    }
    for (const auto& [peer, reason] : node.refused_callers) {
      if (has_server || is_member(peer)) continue;
      notes.push_back(fmt::format("Refusal: {} called {}: {}", peer, node.name, reason));
    }
  }
  return notes;
}

}  // namespace conclave::daemon::problems
