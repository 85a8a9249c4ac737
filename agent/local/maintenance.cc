// LocalState: maintenance mode of the node and of services.

#include <utility>

#include "agent/local/local_state.h"
#include "agent/rules/maintenance.h"
#include "base/run/log.h"

namespace conclave::agent {

Result<void> LocalState::enable_maintenance(const std::string& service_id, std::string reason,
                                            std::string token) {
  if (!service_id.empty() && !services_.contains(service_id)) return unknown_service(service_id);
  if (const auto known = checks_.find(maintenance_id(service_id)); known != checks_.end()) {
    if (known->second.definition.service_id == service_id) return {};
    drop_check(maintenance_id(service_id));  // Another instance has taken the ID.
  }
  CONCLAVE_TRY(
      put_check(maintenance_check(service_id, std::move(reason), std::move(token)), Source::api));
  log_info("agent", "Entered maintenance mode: {}",
           service_id.empty() ? "node" : "service=" + service_id);
  tell_of(service_id);
  return {};
}

Result<void> LocalState::disable_maintenance(const std::string& service_id) {
  if (!service_id.empty() && !services_.contains(service_id)) return unknown_service(service_id);
  const std::string id = maintenance_id(service_id);
  if (!checks_.contains(id)) return {};
  drop_check(id);
  log_info("agent", "Left maintenance mode: {}",
           service_id.empty() ? "node" : "service=" + service_id);
  tell_of(service_id);
  return {};
}

}  // namespace conclave::agent
