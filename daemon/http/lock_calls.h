#pragma once

/// A server's answers to the calls of carriers (api/locks/calls.h): those of its own loops, and
/// those of agents.

#include <memory>

#include "api/locks/connection_locks.h"
#include "api/rest/router.h"
#include "daemon/access/requester.h"
#include "daemon/command/command.h"
#include "daemon/http/context.h"

namespace conclave::daemon {

/// That of the context's loop.
api::ConnectionLocks& connection_locks_of(ServerContext& context);

/// For the router that answers other nodes; clients cannot reach these routes.
void add_lock_call_routes(api::Router& router, ServerContext& context);

}  // namespace conclave::daemon
