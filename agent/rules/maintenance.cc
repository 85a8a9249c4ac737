#include "agent/rules/maintenance.h"

#include <string_view>
#include <utility>

#include "agent/rules/status.h"

namespace conclave::agent {
namespace {

std::string default_reason(std::string_view what) {
  return "Maintenance mode is enabled for this " + std::string(what) +
         ", but no reason was provided. This is a default message.";
}

}  // namespace

std::string maintenance_id(const std::string& service_id) {
  if (service_id.empty()) return std::string(node_maintenance_id);
  return std::string(service_maintenance_prefix) + service_id;
}

api::CheckDefinition maintenance_check(const std::string& service_id, std::string reason,
                                       std::string token) {
  const bool node = service_id.empty();
  api::CheckDefinition check;
  check.id = maintenance_id(service_id);
  check.name = node ? "Node Maintenance Mode" : "Service Maintenance Mode";
  check.notes = !reason.empty() ? std::move(reason) : default_reason(node ? "node" : "service");
  check.status = status_text(CheckStatus::critical);
  check.service_id = service_id;
  check.token = std::move(token);
  return check;
}

}  // namespace conclave::agent
