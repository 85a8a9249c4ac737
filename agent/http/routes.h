#pragma once

/// The endpoints under /v1/agent, and /metrics. Handlers run on the agent's loop.

#include <memory>

#include "agent/acl/grants.h"
#include "agent/checks/check_runners.h"
#include "agent/http/host.h"
#include "agent/http/options.h"
#include "agent/local/local_state.h"
#include "agent/sync/syncer.h"
#include "api/rest/router.h"
#include "base/core/rng.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"

namespace conclave::agent {

class ClusterRegistry;  ///< registry.h

/// What the handlers work with. Must outlive the router. Except for `metrics`, only for the agent's
/// loop.
struct AgentContext {
  Loop& loop;
  const Clock& clock;
  LocalState& local;
  CheckRunners& checks;
  Syncer& syncer;
  AgentHost& host;
  Metrics& metrics;
  AgentHttpOptions options;
  Rng rng;                   ///< For jitter.
  Grants* access = nullptr;  ///< nullptr: everybody may do everything.
};

/// `cluster`: on a server, the services without an agent, for the router's loop.
void add_agent_routes(api::Router& router, AgentContext& context,
                      ClusterRegistry* cluster = nullptr);
/// The routes of ports.metrics: /metrics and the two probes, all without a token.
void add_metrics_routes(api::Router& router, AgentContext& context);

}  // namespace conclave::agent
