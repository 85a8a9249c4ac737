// Rules about the leader, the servers, and what they must agree on.

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/core/host_port.h"
#include "base/core/humanize.h"
#include "base/core/printable.h"
#include "daemon/cluster/members/setting_differences.h"
#include "daemon/core/command/feature_level.h"
#include "daemon/operations/problems/rules/rule.h"

namespace conclave::daemon::problems {
namespace {

constexpr std::uint64_t elections_per_hour_max = 3;

Cases agent_cut_off(const Facts& facts) {
  if (!facts.cut_off) return {};
  const auto has_expired = [](const CertificateLife& one) {
    return one.is_issued && one.left_s <= 0;
  };
  if (facts.nodes.empty() || std::ranges::none_of(facts.nodes.front().certificates, has_expired)) {
    return {{facts.self, {*facts.cut_off}}};
  }
  return {{.object = facts.self,
           .values = {*facts.cut_off + ". Its certificate has expired, and 30 days after the "
                                       "expiry it needs a new join token"},
           .command = "echo TOKEN | conclave cluster join"}};
}

Cases cluster_exists(const Facts& facts) {
  if (facts.nodes.empty() || facts.nodes.front().sign_of_life.empty()) return {};
  return {{facts.self, {facts.nodes.front().sign_of_life}}};
}

Cases not_bootstrapped(const Facts& facts) {
  if (!facts.is_server || !facts.servers.empty() || !cluster_exists(facts).empty()) return {};
  const std::uint64_t expected = facts.nodes.empty() ? 0 : facts.nodes.front().bootstrap_expect;
  return {{facts.self,
           {expected == 0 ? "bootstrap_expect is not set, so it waits for a cluster to join"
                          : fmt::format("bootstrap_expect makes it wait for {}",
                                        counted(expected, "server"))}}};
}

/// Whether the server's log contradicts the leader's. Rules must not advise restarting or removing
/// such a server, because it may have the only copy of some writes.
bool has_split(const Facts& facts, const std::string& name) {
  const auto node = std::ranges::find(facts.nodes, name, &NodeFacts::name);
  return node != facts.nodes.end() && node->split_index > 0;
}

Cases history_split(const Facts& facts) {
  Cases cases;
  for (const NodeFacts& node : facts.nodes) {
    if (node.split_index > 0) cases.push_back({node.name, {std::to_string(node.split_index)}});
  }
  return cases;
}

Cases two_timelines(const Facts& facts) {
  for (const NodeFacts& node : facts.nodes) {
    if (node.other_timelines.empty()) continue;
    const auto& [address, reason] = *node.other_timelines.begin();
    return {{.values = {reason, shell_word(address)}}};
  }
  return {};
}

Cases foreign_server(const Facts& facts) {
  Cases cases;
  // If two_timelines() reports a problem, report nothing here. Its remedy raises this cluster's
  // revisions above the other timeline's, which wiping the foreign servers would not do.
  if (!two_timelines(facts).empty()) return cases;
  for (const NodeFacts& node : facts.nodes) {
    std::vector<std::string> addresses;
    for (const auto& [address, reason] : node.foreign_servers) addresses.push_back(address);
    if (addresses.empty()) continue;
    cases.push_back({node.name, {in_words(addresses), node.foreign_servers.begin()->second}});
  }
  return cases;
}

Cases node_refused(const Facts& facts) {
  Cases cases;
  for (const auto& [node, reason] : refused_nodes(facts)) cases.push_back({node, {reason}});
  return cases;
}

/// Reports dead servers only if the voter count is even or the cluster is below bootstrap_expect.
Cases server_missing(const Facts& facts) {
  const auto voters = std::ranges::count_if(facts.servers, &ServerFacts::is_voter);
  const bool expects_more = std::ranges::any_of(facts.nodes, [&](const NodeFacts& node) {
    return node.bootstrap_expect > facts.servers.size();
  });
  Cases cases;
  if (voters % 2 == 1 && !expects_more) return cases;
  for (const api::Member& server : facts.state.dead_servers) {
    if (has_split(facts, server.name) || refused_nodes(facts).contains(server.name)) continue;
    cases.push_back({server.name, {server.address}});
  }
  return cases;
}

/// A sentence with the reason why the last call to `address` was refused; "" if it was not.
std::string last_refusal(const Facts& facts, const std::string& address) {
  for (const NodeFacts& node : facts.nodes) {
    const auto call = node.refused_calls.find(address);
    if (call == node.refused_calls.end()) continue;
    return fmt::format(" It runs, but the last call from {} was refused: {}.", node.name,
                       call->second);
  }
  return {};
}

Cases server_unreachable(const Facts& facts) {
  if (is_out(facts)) return {};
  const auto refused = refused_nodes(facts);
  Cases cases;
  for (const ServerFacts& server : facts.servers) {
    if (!server.is_unreachable || (!server.is_voter && refused.contains(server.name))) continue;
    if (has_split(facts, server.name)) continue;
    const HostPort at = split_host_port(server.address).value_or(HostPort{server.address});
    const std::string refusal = last_refusal(facts, server.address);
    const std::string if_lost =
        facts.leader.empty() ? ""
                             : fmt::format(
                                   " If its host is lost, join a new server in its place. To "
                                   "continue with fewer servers, run `conclave force-leave {}`.",
                                   shell_operand(server.name));
    cases.push_back({server.name, {at.host, facts.self, server.address, refusal, if_lost}});
    if (!refusal.empty()) cases.back().command = "journalctl -u conclave-server";
  }
  return cases;
}

Cases no_failure_tolerance(const Facts& facts) {
  const auto is_new = [&](const ServerFacts& one) { return awaits_vote(one, facts.now); };
  const bool is_growing =
      std::ranges::any_of(facts.servers, is_new) &&
      std::ranges::all_of(facts.servers, [&](const ServerFacts& one) {
        return is_new(one) || (one.is_voter && one.health && one.health->healthy);
      });
  if (is_growing) return {};
  return only_if(facts.failure_tolerance.value_or(1) <= 0 && facts.servers.size() >= 3);
}

Cases two_servers(const Facts& facts) {
  if (facts.leader.empty() || facts.servers.size() != 2) return {};
  if (!facts.security || facts.security->step == "open") return only_if(true, {""});
  return {{.values = {" Create a token, and run `echo TOKEN | conclave cluster join -server` on "
                      "the new host."},
           .command = "conclave cluster join-token -server"}};
}

Cases too_few_servers(const Facts& facts) {
  if (facts.leader.empty()) return {};
  const auto most = std::ranges::max_element(facts.nodes, {}, &NodeFacts::bootstrap_expect);
  if (most == facts.nodes.end()) return {};
  return only_if(most->bootstrap_expect > facts.servers.size(),
                 {counted(facts.servers.size(), "server"), most->name,
                  std::to_string(most->bootstrap_expect)});
}

/// Not reported without a leader, because no_leader and not_bootstrapped then name the cause.
Cases server_not_ready(const Facts& facts) {
  Cases cases;
  for (const NodeFacts& node : facts.nodes) {
    if (facts.leader.empty() || node.not_ready.empty() || node.split_index > 0) continue;
    cases.push_back({node.name, {node.not_ready}});
  }
  return cases;
}

Cases server_unhealthy(const Facts& facts) {
  std::uint64_t newest = 0;
  for (const ServerFacts& server : facts.servers) {
    if (server.health && server.health->leader) newest = server.health->last_index;
  }
  Cases cases;
  for (const ServerFacts& server : facts.servers) {
    const auto& health = server.health;
    if (!health || health->healthy || health->status != "alive" || server.is_unreachable) continue;
    const auto node = std::ranges::find(facts.nodes, server.name, &NodeFacts::name);
    if (node != facts.nodes.end() && !node->not_ready.empty()) continue;
    if (awaits_vote(server, facts.now)) continue;
    const auto silence = std::chrono::floor<std::chrono::milliseconds>(health->last_contact);
    cases.push_back(
        {server.name,
         {format_duration(silence), std::to_string(newest - std::min(newest, health->last_index))},
         health->stable_since});
  }
  return cases;
}

Cases read_replica_votes(const Facts& facts) {
  Cases cases;
  for (const ServerFacts& server : facts.servers) {
    const bool is_replica = server.health && server.health->is_read_replica;
    if (is_replica && server.is_voter) cases.push_back({server.name});
  }
  return cases;
}

Cases leader_unstable(const Facts& facts) {
  std::uint64_t elections = 0;
  for (const NodeFacts& node : facts.nodes) elections += node.elections_won;
  return only_if(elections > elections_per_hour_max, {std::to_string(elections)});
}

/// Compares each clock with the median, so that a leader with a wrong clock is itself reported.
Cases clock_skew(const Facts& facts) {
  std::vector<Nanos> offsets;
  for (const ServerFacts& server : facts.servers) {
    if (server.clock_ahead) offsets.push_back(*server.clock_ahead);
  }
  if (offsets.empty()) return {};
  std::ranges::sort(offsets);
  const Nanos median =
      std::clamp(Nanos{}, offsets[(offsets.size() - 1) / 2], offsets[offsets.size() / 2]);
  Cases cases;
  for (const ServerFacts& server : facts.servers) {
    const Nanos ahead = server.clock_ahead.value_or(median) - median;
    if (std::chrono::abs(ahead) < api::clock_difference_max) continue;
    cases.push_back(
        {server.name,
         {time_in_words(std::chrono::abs(ahead)), ahead > Nanos{} ? "ahead of" : "behind"}});
  }
  return cases;
}

/// Only servers are compared, because agents may run older versions indefinitely.
Cases versions_differ(const Facts& facts) {
  if (!facts.security) return {};
  std::map<std::string, std::vector<std::string>> nodes;
  for (const api::NodeSecurityReport& node : facts.security->nodes) {
    if (node.server && !node.version.empty()) nodes[node.version].push_back(node.name);
  }
  std::vector<std::string> versions;
  versions.reserve(nodes.size());
  for (const auto& [version, names] : nodes) {
    versions.push_back(fmt::format("{} ({})", version, in_words(names)));
  }
  return only_if(versions.size() > 1, {in_words(versions)});
}

Cases feature_level_low(const Facts& facts) {
  const std::uint64_t level = facts.state.feature_level;
  return only_if(level > 0 && level < supported_feature_level,
                 {std::to_string(level), std::to_string(supported_feature_level)});
}

Cases settings_differ(const Facts& facts) {
  SettingsByNode by_node;
  for (const NodeFacts& node : facts.nodes) by_node[node.name] = node.settings;
  std::vector<std::string> settings;
  for (const api::SettingDifference& difference : setting_differences(by_node)) {
    std::vector<std::string> values;
    for (const auto& [node, value] : difference.values) {
      values.push_back(fmt::format("{} on {}", value.empty() ? "unset" : value, node));
    }
    settings.push_back(fmt::format("{} ({})", difference.setting, in_words(values)));
  }
  return only_if(!settings.empty(), {in_words(settings)});
}

Cases not_checked(const Facts& facts) {
  Cases cases;
  for (const Unchecked& part : facts.unchecked) cases.push_back({part.node, {part.what, part.why}});
  return cases;
}

constexpr Rule quorum_table[] = {
    {"agent_cut_off", Severity::critical, Kind::node, agent_cut_off,
     "The agent cannot reach any server, so the cluster could not be checked: {1}.",
     "Start the servers, or join one. If the agent's log reports a revoked certificate or an "
     "unknown CA, give `conclave cluster join` a new join token.",
     "conclave join ADDRESS", Audience::anyone},
    {"cluster_exists", Severity::critical, Kind::node, cluster_exists,
     "This server serves nothing, so that no second cluster runs: {1}.",
     "Stop it, move its data directory aside, and join the other cluster; a secured one needs a "
     "join token. To keep this one instead, stop the other's servers, and start once with "
     "-allow-split-brain. If both run, a lock can have two holders.",
     "journalctl -u conclave-server", Audience::anyone},
    {"not_bootstrapped", Severity::critical, Kind::node, not_bootstrapped,
     "This server belongs to no cluster yet, so it has no leader and writes fail: {1}.",
     "If the cluster exists, join it; a secured one needs `conclave cluster join -server` with a "
     "token. Only for a new cluster, give the first servers the same bootstrap_expect, and list "
     "them in retry_join. The log says which servers this one has found.",
     "journalctl -u conclave-server", Audience::anyone},
    {"history_split", Severity::critical, Kind::node, history_split,
     "The log of {0} contradicts the leader's at entry {1}, because a server's disk was rolled "
     "back. {0} has stopped serving, and may have the only copy of acknowledged writes.",
     "Stop it and copy its data directory; a recovery of that copy lets you read those writes. "
     "Then empty the original and start the server, which fetches the leader's data.",
     "conclave operator rebuild -copy -data-dir COPY"},
    {"two_timelines", Severity::critical, Kind::cluster, two_timelines,
     "Two timelines of this cluster run, so a lock can have a holder in each: {1}.",
     "Choose the one to keep; the writes of the other are not merged. This command keeps the "
     "timeline of the server that you asked. To keep the other, run `conclave doctor` on one of "
     "its servers.",
     "conclave operator retire-timeline {2}"},
    {"foreign_server", Severity::critical, Kind::node, foreign_server,
     "{0} is set up to form one cluster with {1}, but they are separate clusters, so a lock can "
     "have a holder in each: {2}.",
     "Keep the cluster that your clients use. Stop each server of the others, move its data "
     "directory aside, and start it again; a secured one needs `conclave cluster join -server` "
     "with a token. If the clusters are meant to be separate, correct retry_join.",
     "conclave operator raft list-peers"},
    {"server_unreachable", Severity::critical, Kind::node, server_unreachable,
     "Server {0} ({1}) is not responding.{4}",
     "Start it if it is stopped. If it runs, it hangs or {2} cannot reach {3}: check the firewall "
     "and its advertise address.{5}",
     "systemctl start conclave-server", Audience::readers},
    {"no_failure_tolerance", Severity::critical, Kind::cluster, no_failure_tolerance,
     "One more server failure will stop all writes.",
     "Restore the missing servers before you restart another one.",
     "conclave operator autopilot state"},
    {"server_missing", Severity::warning, Kind::node, server_missing,
     "Server {0} ({1}) stopped responding, so autopilot has removed it from the quorum.",
     "Start it or repair its network, and it rejoins by itself. If it has missed a change of the "
     "CA or the encryption key, give it a join token or that key. If it is lost, replace it.",
     "systemctl start conclave-server"},
    {"node_refused", Severity::warning, Kind::node, node_refused,
     "{0} is running, but the cluster refuses it: {1}.",
     "If that is intended, stop it. If its certificate is refused, it needs a new one: stop it, "
     "and "
     "give `conclave cluster join` a new join token. A removed server with a valid certificate "
     "returns when you run `conclave join ADDRESS` on it.",
     "conclave members"},
    {"server_not_ready", Severity::warning, Kind::node, server_not_ready,
     "Server {0} is not ready, and sends its clients to the others: {1}.",
     "A server that has just joined or restarted needs time. Otherwise check its disk and its log.",
     "journalctl -u conclave-server"},
    {"server_unhealthy", Severity::warning, Kind::node, server_unhealthy,
     "Server {0} is lagging: it last heard from the leader {1} ago and is {2} log entries behind.",
     "Check its log and the load on its host.", "journalctl -u conclave-server"},
    {"too_few_servers", Severity::warning, Kind::cluster, too_few_servers,
     "The cluster has {1}, but bootstrap_expect is {3} on {2}.",
     "Check that the other servers have joined this cluster and not bootstrapped their own. If the "
     "cluster is meant to be smaller, lower the setting.",
     "conclave operator raft list-peers"},
    {"two_servers", Severity::warning, Kind::cluster, two_servers,
     "Two servers are no safer than one: if either fails, writes stop.", "Add a third.{1}",
     "conclave agent -server -data-dir DIR -retry-join ADDRESS"},
    {"read_replica_votes", Severity::warning, Kind::node, read_replica_votes,
     "{0} is a read replica, but keeps its vote until enough other voters are healthy.",
     "Start the stopped voters, or add a server.", "conclave operator autopilot state"},
    {"leader_unstable", Severity::warning, Kind::cluster, leader_unstable,
     "The servers have elected {1} leaders in the last hour.",
     "Check their disks, their load and the network between them.", "conclave top"},
    {"clock_skew", Severity::warning, Kind::node, clock_skew,
     "The clock on {0} is {1} {2} the other servers' clocks.", "Synchronize it with NTP.",
     "timedatectl status"},
    {"versions_differ", Severity::warning, Kind::cluster, versions_differ,
     "The servers run different versions: {1}.",
     "Install the new version on each older server. If it is installed but not running, restart.",
     "systemctl restart conclave-server && conclave operator wait-healthy"},
    {"feature_level_low", Severity::warning, Kind::cluster, feature_level_low,
     "The cluster is at feature level {1} of {2}, so some features of this release are disabled.",
     "Raise the level once all servers are upgraded; you cannot downgrade afterwards.",
     "conclave operator feature-level -raise"},
    {"settings_differ", Severity::warning, Kind::cluster, settings_differ,
     "Server configurations differ: {1}.",
     "Use the same settings on all servers, and restart them if a reload does not apply the "
     "change.",
     "systemctl reload conclave-server"},
    {"not_checked", Severity::warning, Kind::cluster, not_checked, "{1} could not be checked: {2}.",
     "", "journalctl -u conclave-server"},
};

}  // namespace

std::map<std::string, std::string> refused_nodes(const Facts& facts) {
  std::map<std::string, std::string> reasons;
  for (const NodeFacts& node : facts.nodes) {
    reasons.insert(node.refused_nodes.begin(), node.refused_nodes.end());
  }
  if (!facts.security) return reasons;
  for (const api::NodeSecurityReport& node : facts.security->nodes) {
    if (node.status == "alive") reasons.erase(node.name);
  }
  return reasons;
}

std::span<const Rule> quorum_rules() { return quorum_table; }

}  // namespace conclave::daemon::problems
