#include "cli/commands/diagnose/doctor_rules.h"

#include <fmt/args.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "api/model/member.h"
#include "base/core/host_port.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "cli/commands/diagnose/doctor_certificates.h"
#include "cli/commands/humanize.h"

namespace conclave::cli {
namespace {

/// These limits are those of packaging/prometheus/alerts.yml, where it has one.
constexpr double free_bytes_min = 2e9;
constexpr double slow_ms = 500;
constexpr double quota_share_max = 0.9;
constexpr Nanos clock_difference_max = std::chrono::seconds(2);

/// What a sentence is about: {0}, {1} and so on.
using Case = std::vector<std::string>;
using Cases = std::vector<Case>;

/// One case for all names together, with the first of them as {1}.
Cases together(const std::vector<std::string>& names) {
  if (names.empty()) return {};
  return {{in_words(names), names.front()}};
}

Cases silent_agent(const DoctorFacts& facts) {
  if (facts.silence.empty()) return {};
  return {{facts.agent, facts.silence}};
}

Cases refused_configuration(const DoctorFacts& facts) {
  if (facts.files.configuration_error.empty()) return {};
  return {{facts.files.configuration, facts.files.configuration_error}};
}

Cases files_of_another_owner(const DoctorFacts& facts) {
  if (facts.files.stranger.empty()) return {};
  return {{facts.files.stranger, facts.files.owner, facts.files.data_dir}};
}

Cases cut_off_agent(const DoctorFacts& facts) {
  if (facts.cut_off.empty()) return {};
  return {{facts.agent, facts.cut_off}};
}

Cases missing_leader(const DoctorFacts& facts) {
  if (facts.has_leader || !facts.silence.empty() || !facts.cut_off.empty()) return {};
  return {{std::to_string(facts.peers.size() / 2 + 1), std::to_string(facts.peers.size()),
           in_words(facts.peers, facts.peers.size())}};
}

bool serves(const api::AgentMember& member) {
  const auto role = member.tags.find("role");
  return role != member.tags.end() && role->second == "consul";
}

std::vector<const api::AgentMember*> failed_members(const DoctorFacts& facts, bool servers) {
  std::vector<const api::AgentMember*> failed;
  for (const api::AgentMember& member : facts.members) {
    const bool has_failed = member.status == static_cast<std::uint64_t>(api::MemberStatus::failed);
    if (has_failed && serves(member) == servers) failed.push_back(&member);
  }
  return failed;
}

Cases failed_servers(const DoctorFacts& facts) {
  Cases cases;
  for (const api::AgentMember* member : failed_members(facts, true)) {
    cases.push_back({member->name, member->address});
  }
  return cases;
}

Cases failed_agents(const DoctorFacts& facts) {
  std::vector<std::string> names;
  for (const api::AgentMember* member : failed_members(facts, false)) names.push_back(member->name);
  return together(names);
}

/// Autopilot forgets dead servers, so those that have failed count, too.
Cases no_failure_tolerated(const DoctorFacts& facts) {
  if (!facts.servers || facts.servers->failure_tolerance > 0 || count_servers(facts) < 3) return {};
  return {{}};
}

Cases two_servers(const DoctorFacts& facts) {
  return facts.servers && count_servers(facts) == 2 ? Cases{{}} : Cases{};
}

Cases unhealthy_servers(const DoctorFacts& facts) {
  if (!facts.servers) return {};
  const auto leader = facts.servers->servers.find(facts.servers->leader);
  const std::uint64_t newest =
      leader == facts.servers->servers.end() ? 0 : leader->second.last_index;
  Cases cases;
  for (const auto& [id, server] : facts.servers->servers) {
    if (server.healthy || server.node_status != "alive") continue;
    const std::uint64_t behind = newest - std::min(newest, server.last_index);
    cases.push_back({server.name, server.last_contact, std::to_string(behind)});
  }
  return cases;
}

Cases services_that_fail(const DoctorFacts& facts, bool whole) {
  std::vector<std::string> names;
  for (const ServiceState& service : facts.services) {
    const bool is_whole = service.critical == service.instances;
    if (service.critical > 0 && is_whole == whole) names.push_back(service.name);
  }
  return together(names);
}
Cases services_that_are_gone(const DoctorFacts& facts) { return services_that_fail(facts, true); }
Cases services_in_part(const DoctorFacts& facts) { return services_that_fail(facts, false); }

Cases used_up_disks(const DoctorFacts& facts) {
  Cases cases;
  for (const NodeState& node : facts.nodes) {
    const double reserve = node.metrics.sum("conclave_disk_reserved_bytes").value_or(0);
    const double free = node.metrics.sum("conclave_disk_free_bytes").value_or(reserve);
    if (free < reserve) cases.push_back({node.name, bytes_in_words(free), bytes_in_words(reserve)});
  }
  return cases;
}

Cases full_disks(const DoctorFacts& facts) {
  Cases cases;
  for (const NodeState& node : facts.nodes) {
    const double free = node.metrics.sum("conclave_disk_free_bytes").value_or(free_bytes_min);
    if (free < free_bytes_min) cases.push_back({node.name, bytes_in_words(free)});
  }
  const auto free = facts.files.free_bytes;
  if (!facts.silence.empty() && free && static_cast<double>(*free) < free_bytes_min) {
    cases.push_back({facts.files.data_dir, bytes_in_words(static_cast<double>(*free))});
  }
  return cases;
}

/// All servers have the same state, but each has a quota of its own.
Cases quotas_taken(const DoctorFacts& facts, double from, double below) {
  for (const NodeState& node : facts.nodes) {
    const double quota = node.metrics.sum("conclave_state_quota_bytes").value_or(0);
    const double taken = node.metrics.sum("conclave_state_bytes").value_or(0);
    if (quota == 0 || taken < from * quota || taken >= below * quota) continue;
    return {
        {bytes_in_words(taken), bytes_in_words(quota), fmt::format("{:.0f}", taken / quota * 100)}};
  }
  return {};
}
Cases used_up_quota(const DoctorFacts& facts) { return quotas_taken(facts, 1, 1e9); }
Cases nearly_used_up_quota(const DoctorFacts& facts) {
  return quotas_taken(facts, quota_share_max, 1);
}

Cases certificates(const DoctorFacts& facts, CertificateTrouble trouble) {
  Cases cases;
  for (const CertificateEnd& end : certificates_that_end(facts)) {
    if (end.trouble == trouble) cases.push_back({end.node, time_in_words(end.left)});
  }
  return cases;
}
Cases ended_certificates(const DoctorFacts& facts) {
  return certificates(facts, CertificateTrouble::ended);
}
Cases certificates_not_renewed(const DoctorFacts& facts) {
  return certificates(facts, CertificateTrouble::not_renewed);
}
Cases certificates_to_replace(const DoctorFacts& facts) {
  return certificates(facts, CertificateTrouble::to_replace);
}

Cases security_problems(const DoctorFacts& facts) {
  Cases cases;
  if (!facts.security) return cases;
  for (const api::NodeSecurityReport& node : facts.security->nodes) {
    if (!node.problem.empty()) cases.push_back({node.name, node.problem});
  }
  return cases;
}

Cases blocked_agents(const DoctorFacts& facts) {
  Cases cases;
  if (!facts.security) return cases;
  for (const api::NodeSecurityReport& node : facts.security->nodes) {
    const bool is_alive = node.status == "alive";
    if (is_alive && !node.sync_problem.empty()) cases.push_back({node.name, node.sync_problem});
  }
  return cases;
}

/// A restore brings such nodes: nothing checks them any more.
Cases nodes_without_agents(const DoctorFacts& facts) {
  if (facts.members.empty()) return {};
  std::set<std::string> members;
  for (const api::AgentMember& member : facts.members) members.insert(to_lower_ascii(member.name));
  std::vector<std::string> names;
  for (const std::string& name : facts.nodes_shown_alive) {
    if (!members.contains(to_lower_ascii(name))) names.push_back(name);
  }
  return together(names);
}

Cases unfinished_rotation(const DoctorFacts& facts) {
  if (!facts.security || facts.security->rotation.empty()) return {};
  return {{facts.security->rotation}};
}

Cases low_feature_level(const DoctorFacts& facts) {
  const auto& levels = facts.feature_level;
  if (!levels || levels->level >= levels->supported) return {};
  return {{std::to_string(levels->level), std::to_string(levels->supported)}};
}

Cases failing_audit_logs(const DoctorFacts& facts) {
  Cases cases;
  for (const NodeState& node : facts.nodes) {
    if (node.metrics.sum("conclave_audit_failing").value_or(0) > 0) cases.push_back({node.name});
  }
  return cases;
}

Cases slow_writes(const DoctorFacts& facts) {
  Cases cases;
  for (const NodeState& node : facts.nodes) {
    const auto ms = node.metrics.sum("consul_raft_commitTime", "quantile", "0.99");
    if (ms.value_or(0) > slow_ms) cases.push_back({node.name, fmt::format("{:.0f}", *ms)});
  }
  return cases;
}

Cases wrong_clocks(const DoctorFacts& facts) {
  Cases cases;
  for (const NodeState& node : facts.nodes) {
    if (std::chrono::abs(node.clock_ahead) < clock_difference_max) continue;
    const bool is_ahead = node.clock_ahead > Nanos{};
    cases.push_back({node.name, time_in_words(std::chrono::abs(node.clock_ahead)),
                     is_ahead ? "ahead of" : "behind"});
  }
  return cases;
}

/// Of servers only: agents may stay behind for as long as anybody likes.
Cases several_versions(const DoctorFacts& facts) {
  std::map<std::string, std::vector<std::string>> nodes;
  if (!facts.security) return {};
  for (const api::NodeSecurityReport& node : facts.security->nodes) {
    if (node.server && !node.version.empty()) nodes[node.version].push_back(node.name);
  }
  if (nodes.size() < 2) return {};
  std::vector<std::string> versions;
  for (const auto& [version, names] : nodes) {
    versions.push_back(fmt::format("{} ({})", version, in_words(names)));
  }
  return together(versions);
}

/// "max_query_time (10m0s on a and 5m0s on b)"
std::string text_of(const api::SettingDifference& difference) {
  std::vector<std::string> values;
  for (const auto& [node, value] : difference.values) {
    values.push_back(fmt::format("{} on {}", value.empty() ? "nothing" : value, node));
  }
  return fmt::format("{} ({})", difference.setting, in_words(values));
}

Cases different_settings(const DoctorFacts& facts) {
  std::vector<std::string> settings;
  for (const auto& difference : facts.differences) settings.push_back(text_of(difference));
  return together(settings);
}

Cases parts_unseen(const DoctorFacts& facts, bool denied) {
  Cases cases;
  for (const Unseen& part : facts.unseen) {
    if (part.is_denied == denied) cases.push_back({part.what, part.why});
  }
  return cases;
}
Cases forbidden_parts(const DoctorFacts& facts) { return parts_unseen(facts, true); }
Cases unread_parts(const DoctorFacts& facts) { return parts_unseen(facts, false); }

struct Rule {
  bool is_urgent;
  Cases (*when)(const DoctorFacts&);
  std::string_view problem;
  std::string_view command;
};

/// In order of urgency.
constexpr Rule rules[] = {
    {true, silent_agent, "The agent at {0} does not answer: {1}.",
     "systemctl status conclave-server conclave-agent"},
    {true, refused_configuration, "No agent starts with the configuration of this host: {1}",
     "conclave validate {0}"},
    {true, files_of_another_owner,
     "{0} does not belong to {1}, who owns the data directory, so the program may not write it.",
     "chown -R {1} {2}"},
    {true, cut_off_agent,
     "The agent at {0} reaches no server: {1}. Start them, or name one. If its log "
     "says that a certificate is revoked or of an unknown authority, start it with -join-token.",
     "conclave join ADDRESS"},
    {true, missing_leader,
     "The cluster has no leader, so nothing can be written. {0} of its {1} servers have to run and "
     "reach each other: {2}. Start those that do not run; one with an empty data directory does "
     "not count.",
     "systemctl start conclave-server"},
    {true, used_up_quota,
     "The state takes {0}, all of its quota: writes that add data are refused. Delete keys, or "
     "raise storage.quota_bytes.",
     "conclave kv delete -recurse PREFIX"},
    {true, used_up_disks,
     "The disk of {0} has {1} free, and storage.free_space_min_bytes reserves {2}: while it leads, "
     "writes that add data are refused.",
     "df -h"},
    {true, full_disks,
     "The disk of {0} is nearly full: {1} are free. The cluster refuses writes that add data "
     "before "
     "nothing is left. See what else is on it.",
     "df -h"},
    {true, failed_servers,
     "The server {0} ({1}) does not answer. Start it again. If its host is gone for good, start a "
     "new server, which takes the place.",
     "systemctl start conclave-server"},
    {true, no_failure_tolerated,
     "The next failure of a server stops all writes. Bring back what is missing before you restart "
     "another one.",
     "conclave operator autopilot state"},
    {true, ended_certificates, "The certificate of {0} has ended: others refuse this node.",
     "conclave cluster status"},
    {true, failing_audit_logs,
     "{0} cannot write its audit log. If that is enforced, the node refuses all writes.",
     "conclave monitor"},
    {true, blocked_agents,
     "{0} cannot update the catalog, so its services may be missing or out of date there: {1}",
     "journalctl -u conclave-agent"},
    {true, services_that_are_gone, "No instance of {0} works.", "conclave why {1}"},
    {false, certificates_not_renewed,
     "The certificate of {0} ends in {1}, and has not been renewed.", "conclave cluster status"},
    {false, certificates_to_replace, "The certificate of {0} ends in {1}. Replace its files.",
     "conclave tls cert create"},
    {false, unhealthy_servers,
     "The server {0} lags: it last heard from the leader {1} ago and lacks {2} log entries. See "
     "what its log says, and what else its host does.",
     "journalctl -u conclave-server"},
    {false, nearly_used_up_quota,
     "The state takes {0}, {2} % of its quota. When that is used up, writes that add data are "
     "refused.",
     "conclave snapshot save state.snap && conclave snapshot inspect state.snap"},
    {false, security_problems, "{0} does not do what the cluster told it about security: {1}",
     "conclave cluster status"},
    {false, slow_writes,
     "Some writes take {1} ms, as {0} measures. See what else uses the disk of the leader, then "
     "the "
     "network between the servers.",
     "conclave top"},
    {false, wrong_clocks, "The clock of {0} is {1} {2} the one here.", "timedatectl status"},
    {false, failed_agents, "No answer comes from {0}.", "conclave why {1}"},
    {false, nodes_without_agents,
     "The catalog shows {0} as alive, but no agent of that name is a member, so the services there "
     "stay in DNS unchecked. Start an agent there, or deregister the node.",
     "conclave why {1}"},
    {false, services_in_part, "Some instances of {0} do not work.", "conclave why {1}"},
    {false, several_versions, "The servers have different versions: {0}. Finish the upgrade.",
     "systemctl restart conclave-server && conclave operator wait-healthy"},
    {false, unfinished_rotation,
     "The replacement of the CA has stopped in phase {0}, so the old CA is still trusted.",
     "conclave cluster rotate-ca"},
    {false, low_feature_level,
     "The cluster is at feature level {0} of {1}, so parts of this release are off. Raise it when "
     "all servers are upgraded; there is no way back afterwards.",
     "conclave operator feature-level -raise"},
    {false, different_settings,
     "The servers are not configured alike: {0}. Give all of them the same settings, and restart "
     "those that a reload does not change.",
     "systemctl reload conclave-server"},
    {false, two_servers,
     "Two servers are no safer than one: if either fails, nothing can be written. Add a third.",
     "conclave agent -server -retry-join ADDRESS"},
    {false, unread_parts, "{0} could not be looked at: {1}", "conclave monitor"},
    {false, forbidden_parts, "{0} could not be looked at, because this token may not see it.",
     "export CONSUL_HTTP_TOKEN=SECRET"},
};

/// Puts what it is about into a sentence, each text as `quote` makes it.
std::string fill_in(std::string_view sentence, const Case& about,
                    std::string (*quote)(std::string_view)) {
  fmt::dynamic_format_arg_store<fmt::format_context> values;
  for (const std::string& text : about) values.push_back(quote(text));
  return fmt::vformat(sentence, values);
}

}  // namespace

std::size_t count_servers(const DoctorFacts& facts) {
  return std::max<std::size_t>(
      facts.servers ? facts.servers->servers.size() : 0,
      static_cast<std::size_t>(std::ranges::count_if(facts.members, [](const auto& member) {
        return serves(member) &&
               member.status != static_cast<std::uint64_t>(api::MemberStatus::left);
      })));
}

std::vector<Finding> diagnose(const DoctorFacts& facts) {
  std::vector<Finding> findings;
  for (const Rule& rule : rules) {
    for (const Case& about : rule.when(facts)) {
      findings.push_back({.is_urgent = rule.is_urgent,
                          .problem = fill_in(rule.problem, about, printable),
                          .command = fill_in(rule.command, about, shell_word)});
    }
  }
  return findings;
}

}  // namespace conclave::cli
