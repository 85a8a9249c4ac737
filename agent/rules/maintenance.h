#pragma once

/// Maintenance is a critical check that nothing runs, as in Consul. `service_id` "" = the node.

#include <string>

#include "api/model/agent_check.h"

namespace conclave::agent {

std::string maintenance_id(const std::string& service_id);
/// An empty `reason` is replaced by Consul's default.
api::CheckDefinition maintenance_check(const std::string& service_id, std::string reason,
                                       std::string token = {});

}  // namespace conclave::agent
