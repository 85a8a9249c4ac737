#pragma once

/// Handles lock and task requests on an agent. The agent holds its clients' locks under its own
/// connection lease (api/locks/connection_locks.h) and retries their requests on another server, so
/// they survive the loss of any one server. On the link's loop.

#include <memory>

#include "agent/link/link.h"
#include "api/http/message.h"
#include "api/locks/connection_locks.h"

namespace conclave::agent {

/// `link` and `clock` must outlive the result.
std::unique_ptr<api::ConnectionLocks> make_connection_locks(Link& link, const Clock& clock);

/// Requires: waits_in_line(request).
Task<api::Response> take_for_client(Link* link, api::ConnectionLocks* connection_locks,
                                    api::Request request);

}  // namespace conclave::agent
