#pragma once

/// Requests for locks and tasks at an agent. The agent carries its clients' claims itself
/// (api/locks/connection_locks.h) and repeats their requests at another server, so they outlast any
/// one server. On the link's loop.

#include <memory>

#include "agent/link/link.h"
#include "api/http/message.h"
#include "api/locks/connection_locks.h"

namespace conclave::agent {

/// `link` and `clock` outlive it.
std::unique_ptr<api::ConnectionLocks> make_connection_locks(Link& link, const Clock& clock);

/// Requires: waits_in_line(request).
Task<api::Response> take_for_client(Link* link, api::ConnectionLocks* connection_locks,
                                    api::Request request);

}  // namespace conclave::agent
