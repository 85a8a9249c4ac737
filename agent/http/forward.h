#pragma once

/// Routes that an agent without a copy of the state forwards to a server. The agent's own rules
/// (blocked endpoints, indentation, headers) apply to these requests too.

#include <cstdint>
#include <memory>
#include <string>

#include "agent/acl/own_tokens.h"
#include "agent/http/shared_stream.h"
#include "agent/link/link.h"
#include "agent/link/read_cache.h"
#include "agent/link/shared_queries.h"
#include "api/locks/remote_locks.h"
#include "api/rest/router.h"
#include "api/rpc/known_bodies.h"
#include "base/core/duration.h"

namespace conclave::agent {

struct ForwardContext {
  Link& link;
  SharedQueries& queries;
  ReadCache& views;
  std::uint64_t kv_value_bytes_max;
  std::uint64_t txn_bytes_max;
  /// How old catalog and health reads without a consistency mode may be; 0: the leader answers.
  Nanos discovery_max_stale{};
  const OwnTokens* tokens = nullptr;  ///< For the recovery token, which no server knows.
  std::string node = {};
  std::string zone = {};  ///< What `?zone=_agent` stands for.
  api::RemoteLocks locks{link.loop(), system_clock(), [to = &link](auto request, auto cancel) {
                           return to->call_until(std::move(request), std::move(cancel));
                         }};
  SharedStreams streams{};
  api::KnownBodies bodies{};
};

/// `context` outlives the router, whose loop is the link's.
void add_forward_routes(api::Router& router, ForwardContext& context);

}  // namespace conclave::agent
