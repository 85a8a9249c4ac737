#include "daemon/core/read/service_summary.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "base/core/text.h"
#include "daemon/core/read/stored_row.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/meta.h"

namespace conclave::daemon {
namespace {

struct StatusCounts {
  std::uint64_t passing = 0;
  std::uint64_t warning = 0;
  std::uint64_t critical = 0;

  void add(std::string_view status) {
    ++(status == "critical" ? critical : status == "warning" ? warning : passing);
  }
  void add(const StatusCounts& others) {
    passing += others.passing;
    warning += others.warning;
    critical += others.critical;
  }
};

/// The checks of one instance, or of the node itself.
struct Checks {
  StatusCounts counts;
  std::vector<api::HealthCheck> all;  ///< Filled only if the request has a filter expression.
};

/// A node's checks by lower-case instance id; "" = the node-level checks.
using ChecksOfNode = std::map<std::string, Checks>;

ChecksOfNode read_checks(const ReadRows& rows, std::string_view node, bool is_asked) {
  ChecksOfNode checks;
  rows.scan_prefix(name_key(Table::checks, node), [&](std::string_view, std::string_view row) {
    const StoredRow<api::HealthCheck> check(row);
    Checks& those = checks[to_lower_ascii(check.text<&api::HealthCheck::service_id>())];
    those.counts.add(check.text<&api::HealthCheck::status>());
    if (is_asked) those.all.push_back(check.read());
    return true;
  });
  return checks;
}

bool is_accepted(const api::Filter<api::ServiceEntry>& expression, StoredRow<api::Node> node,
                 StoredRow<api::NodeService> instance, const Checks& of_node, const Checks& own) {
  if (expression.accepts_all()) return true;
  api::ServiceEntry entry{.node = node.read(), .service = instance.read(), .checks = of_node.all};
  entry.checks.insert(entry.checks.end(), own.all.begin(), own.all.end());
  return expression.accepts(entry);
}

void add_instance(ServiceSummary& summary, StoredRow<api::Node> node,
                  StoredRow<api::NodeService> instance, const StatusCounts& checks) {
  if (summary.instances++ == 0) {
    summary.name = instance.text<&api::NodeService::service>();
    summary.datacenter = node.text<&api::Node::datacenter>();
  }
  summary.checks_passing += checks.passing;
  summary.checks_warning += checks.warning;
  summary.checks_critical += checks.critical;
  ++(checks.critical > 0  ? summary.instances_critical
     : checks.warning > 0 ? summary.instances_warning
                          : summary.instances_passing);
  instance.visit_texts<&api::NodeService::tags>([&](std::string_view tag) {
    if (std::ranges::find(summary.tags, tag) == summary.tags.end()) summary.tags.emplace_back(tag);
  });
  // Instances arrive grouped by node.
  const std::string_view name = node.text<&api::Node::node>();
  if (summary.nodes.empty() || summary.nodes.back() != name) summary.nodes.emplace_back(name);
}

}  // namespace

/// Works node by node, so that each table is read once, sequentially.
std::uint64_t summarize_services(const ReadRows& rows,
                                 const api::Filter<api::ServiceEntry>& expression,
                                 FunctionRef<void(const ServiceSummary&)> take) {
  std::map<std::string, ServiceSummary> summaries;  // Keyed by lower-case service name.
  const auto add_node = [&](std::string_view, std::string_view row) {
    const StoredRow<api::Node> node(row);
    const std::string_view name = node.text<&api::Node::node>();
    ChecksOfNode checks = read_checks(rows, name, !expression.accepts_all());
    const Checks of_node = std::move(checks[""]);
    rows.scan_prefix(name_key(Table::services, name), [&](std::string_view, std::string_view at) {
      const StoredRow<api::NodeService> instance(at);
      const Checks& own = checks[to_lower_ascii(instance.text<&api::NodeService::id>())];
      if (!is_accepted(expression, node, instance, of_node, own)) return true;
      StatusCounts counts = of_node.counts;
      counts.add(own.counts);
      const std::string_view service = instance.text<&api::NodeService::service>();
      add_instance(summaries[to_lower_ascii(service)], node, instance, counts);
      return true;
    });
    return true;
  };
  rows.scan_prefix(table_key(Table::nodes), add_node);
  for (const auto& [name, summary] : summaries) take(summary);
  const Meta meta = read_meta(rows);
  return std::max<std::uint64_t>({meta.services_index, meta.checks_index, meta.nodes_index, 1});
}

}  // namespace conclave::daemon
