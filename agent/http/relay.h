#pragma once

/// Relays change streams from the servers to the agent's clients.

#include "agent/http/shared_stream.h"
#include "agent/link/link.h"
#include "api/http/message.h"
#include "base/run/loop.h"

namespace conclave::agent {

/// Relays /v1/stream. If the server fails, the agent transparently resumes on another one from the
/// last event ID. It reads from the server only as fast as clients read. On the link's loop; `link`
/// and `streams` must outlive the response.
Task<api::Response> relay_stream(Link* link, SharedStreams* streams, api::Request request);

}  // namespace conclave::agent
