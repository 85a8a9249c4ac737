#pragma once

/// How the watchdog of a killed wrapper releases its lease. The watchdog is a fork of the wrapper,
/// so it has the same address, TLS options and token, and reads a token file anew.

#include <span>
#include <string>
#include <vector>

#include "cli/commands/client_flags.h"

namespace conclave::cli {

/// A request that frees what the lease's expiry would free, and reports no success of the work. It
/// must name this one grant (its fence, session or attempt), so that it cannot affect a successor.
struct ReleaseRequest {
  std::string method;
  std::string path;
  std::vector<AgentClient::Query> query = {};
};

/// Sends the requests in order, and blocks. After a refusal, or an outage of some seconds, it
/// leaves the rest to the lease's expiry.
void release_abandoned_lease(const AgentClient& client, std::span<const ReleaseRequest> requests);

}  // namespace conclave::cli
