#pragma once

/// The leases under which a node holds locks for its clients' connections
/// (api/locks/connection_locks.h).

#include <memory>
#include <string>

#include "api/locks/calls.h"
#include "base/core/result.h"
#include "daemon/access/context.h"

namespace conclave::daemon {

/// For this server's own connections.
std::unique_ptr<api::LeaseCalls> lease_calls(AccessContext& context);

/// Returns its ID. Below release_0_3_level the lease is a session of this server's node.
Task<Result<std::string>> open_connection_lease(AccessContext* context);
/// Returns false if the lease has expired, or if `id` is a session's.
Task<Result<bool>> renew_lease_for_agent(AccessContext* context, std::string id);

}  // namespace conclave::daemon
