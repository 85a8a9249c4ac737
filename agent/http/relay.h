#pragma once

/// Requests that go on for as long as their client is connected: the agent passes what it gets from
/// a server on to the client, and tells the server if the client disconnects.

#include "agent/http/shared_stream.h"
#include "agent/link/link.h"
#include "api/http/message.h"
#include "base/run/loop.h"

namespace conclave::agent {

/// A request that waits on the server, such as one for a task, as a parked response. Two equal ones
/// are two. On the link's loop; `link` outlives it.
api::Response relay_waiting(Link& link, api::Request request);

/// /v1/stream. If its server fails, the agent goes on at another one with the ID of the last event,
/// and the client notices nothing. It reads from the server only as fast as clients read. On the
/// link's loop; `link` and `streams` outlive the response.
Task<api::Response> relay_stream(Link* link, SharedStreams* streams, api::Request request);

}  // namespace conclave::agent
