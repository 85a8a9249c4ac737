#include "daemon/cluster/members/returning_node.h"

#include "api/model/agent_catalog.h"
#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/services.h"

namespace conclave::daemon {

api::HealthCheck unsynced_check(const std::string& node) {
  return {.node = node,
          .check_id = std::string(api::unsynced_check_id),
          .name = "Node Sync Status",
          .status = "critical",
          .output = "The agent has returned, and has not reported its checks yet"};
}

bool has_stale_instances(const ReadRows& rows, std::string_view node) {
  const auto health = find_check(rows, node, "serfHealth");
  if (!health || health->status != "critical") return false;
  bool has_instance = false;
  visit_node_services(rows, node, [&](const api::NodeService& service) {
    has_instance = service.id != "consul";
    return !has_instance;
  });
  return has_instance;
}

std::uint64_t unsynced_since(const ReadRows& rows, std::string_view node) {
  const auto check = find_check(rows, node, api::unsynced_check_id);
  return check ? check->modify_index : 0;
}

}  // namespace conclave::daemon
