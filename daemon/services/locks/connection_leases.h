#pragma once

/// Connection leases: a node uses one to hold locks on behalf of its connected clients
/// (api/locks/connection_locks.h).

#include <memory>
#include <string>

#include "api/locks/calls.h"
#include "base/core/result.h"
#include "daemon/core/request/context.h"

namespace conclave::daemon {

/// Returns the lease calls for clients that are connected directly to this server.
std::unique_ptr<api::LeaseCalls> lease_calls(AccessContext& context);

/// Returns the lease ID. Below feature level release_0_3_level, uses a session on this node.
Task<Result<std::string>> open_connection_lease(AccessContext* context);
/// Returns false if the lease has expired, or if `id` is a session ID.
Task<Result<bool>> renew_lease_for_agent(AccessContext* context, std::string id);

}  // namespace conclave::daemon
