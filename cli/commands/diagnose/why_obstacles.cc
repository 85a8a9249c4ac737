#include "cli/commands/diagnose/why_obstacles.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "api/model/agent_service.h"
#include "api/model/agentless.h"
#include "base/core/humanize.h"
#include "base/core/text.h"

namespace conclave::cli {
namespace {

/// Each problem with the kind of object whose requests it refuses; "" = every kind.
constexpr std::pair<std::string_view, std::string_view> refusing_rules[] = {
    {"quota_reached", ""},
    {"disk_reserve_reached", ""},
    {"audit_log_failing", ""},
    {"connections_refused", ""},
    {"memory_budget_spent", ""},
    {"client_limited", ""},
    {"etcd_alarm", "etcd-key"},
    {"etcd_import_unfinished", "etcd-key"},
    {"zookeeper_import_unfinished", "znode"},
};

/// These problems of a node leave the catalog's view of its instances out of date.
constexpr std::string_view outdating_rules[] = {"checks_not_run", "node_without_agent"};

/// Returns the IDs of the instances that only the agent shows.
std::vector<std::string> unsynced_ids(const AgentClient& client, const std::string& service,
                                      const std::vector<api::ServiceEntry>& instances) {
  auto own = client.get<std::map<std::string, api::AgentService>>("/v1/agent/services");
  if (!own) return {};
  std::erase_if(*own,
                [&](const auto& one) { return !equal_ignoring_case(one.second.service, service); });
  if (own->empty()) return {};
  const auto node = client.node_name();
  for (const api::ServiceEntry& instance : instances) {
    const std::string& place = instance.node.node;
    if (!node || equal_ignoring_case(place, *node) || place == api::agentless_node)
      own->erase(instance.service.id);
  }
  std::vector<std::string> ids;
  for (const auto& [id, _] : *own) ids.push_back(id);
  return ids;
}

}  // namespace

std::vector<std::string> refusing_problems(const api::ProblemReport& report,
                                           std::string_view kind) {
  std::vector<std::string> lines;
  for (const auto& [rule, refused] : refusing_rules) {
    const auto problem = std::ranges::find(report.problems, rule, &api::Problem::name);
    if (problem != report.problems.end() && (refused.empty() || refused == kind))
      lines.push_back(fmt::format("{}: {}", rule, problem->text()));
  }
  return lines;
}

std::vector<std::string> hidden_instances(const AgentClient& client, const std::string& service,
                                          const std::vector<api::ServiceEntry>& instances,
                                          const api::ProblemReport& report) {
  std::vector<std::string> lines;
  const std::vector<std::string> unsynced = unsynced_ids(client, service, instances);
  if (!unsynced.empty()) {
    lines.push_back(fmt::format("This agent has registered {}, which the catalog does not show.",
                                in_words(unsynced, 3)));
  }
  for (const api::Problem& problem : report.problems) {
    const bool has_instance = std::ranges::any_of(instances, [&](const api::ServiceEntry& one) {
      return equal_ignoring_case(one.node.node, problem.object);
    });
    const bool is_doubt = problem.name == "statuses_held" || problem.name == "probes_moved";
    // An agent that cannot sync may have an instance that the catalog knows nothing of.
    if (problem.name == "catalog_sync_failing" || (is_doubt && !instances.empty()) ||
        (has_instance && std::ranges::count(outdating_rules, problem.name) > 0))
      lines.push_back(fmt::format("{}: {}", problem.name, problem.text()));
  }
  if (!client.has_token() || instances.empty()) return lines;
  const auto open = client.without_token().get<std::vector<api::ServiceEntry>>(
      "/v1/health/service/" + escape_query(service));
  if (open && open->size() < instances.size()) {
    lines.push_back(fmt::format(
        "Clients without a token see {} of {}. So does DNS, unless acl.tokens.dns is set.",
        open->size(), counted(instances.size(), "instance")));
  }
  return lines;
}

}  // namespace conclave::cli
