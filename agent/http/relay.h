#pragma once

/// Relays requests that last as long as the client stays connected. The agent forwards the server's
/// output to the client, and notifies the server if the client disconnects.

#include "agent/http/shared_stream.h"
#include "agent/link/link.h"
#include "api/http/message.h"
#include "base/run/loop.h"

namespace conclave::agent {

/// Relays a request that waits on the server, such as taking a task, as a parked response.
/// Identical requests are not merged. On the link's loop; `link` must outlive the response.
api::Response relay_waiting(Link& link, api::Request request);

/// Relays /v1/stream. If the server fails, the agent transparently resumes on another one from the
/// last event ID. It reads from the server only as fast as clients read. On the link's loop; `link`
/// and `streams` must outlive the response.
Task<api::Response> relay_stream(Link* link, SharedStreams* streams, api::Request request);

}  // namespace conclave::agent
