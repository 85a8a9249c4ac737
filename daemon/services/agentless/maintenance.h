#pragma once

/// Starts and ends the maintenance of any node or instance in the catalog, whether its agent runs
/// or not. api/model/health/maintenance.h says how an agent follows. Call these on the context's
/// loop.

#include <string>

#include "daemon/services/agentless/operations.h"

namespace conclave::daemon::agentless {

struct MaintenanceChange {
  std::string node;
  std::string service_id;  ///< "" = the whole node.
  bool enable = false;
  std::string reason;
  std::string output;       ///< From api::maintenance_output(), or "".
  bool ends_drain = false;  ///< The client may be `conclave run` itself.
};

/// Needs write permission on the service, or else on the node. It waits a few seconds for a live
/// agent, and returns a warning, such as that the agent has not followed, or "". Fails with
/// ErrorCode::conflict for a drain, and if the change did not last.
Task<Result<std::string>> change_maintenance(Access access, MaintenanceChange change);

/// Takes out of an agent's write what would undo a start request. Returns false if nothing is left.
Task<Result<bool>> spare_start_requests(Access access, CommandBody* body);

}  // namespace conclave::daemon::agentless
