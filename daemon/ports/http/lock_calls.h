#pragma once

/// Server side of the lock calls in api/locks/calls.h, for directly connected clients and agents.

#include <memory>

#include "api/locks/connection_locks.h"
#include "api/rest/router.h"
#include "daemon/core/command/command.h"
#include "daemon/core/request/requester.h"
#include "daemon/ports/http/context.h"

namespace conclave::daemon {

/// The ConnectionLocks of the context's loop, created on first use.
api::ConnectionLocks& connection_locks_of(ServerContext& context);

/// Adds the lock call routes to the node-to-node router. Clients cannot reach these routes.
void add_lock_call_routes(api::Router& router, ServerContext& context);

}  // namespace conclave::daemon
