#pragma once

/// Connects daemon/services/agentless with the agent of a server: its endpoints, and its probes.

#include <memory>

#include "agent/http/registry.h"
#include "cli/agent/process/agent_part.h"
#include "daemon/cluster/members/membership_parts.h"
#include "daemon/core/request/context.h"
#include "daemon/services/agentless/check_leader.h"
#include "daemon/services/agentless/heartbeats.h"

namespace conclave::cli {

/// Returns the registry for the connections of one front. The arguments must outlive it.
std::unique_ptr<agent::ClusterRegistry> make_cluster_registry(
    daemon::AccessContext& front, daemon::agentless::Heartbeats& heartbeats);

/// Lets the leader's job on `main` run its probes on the agent's loop.
void connect_probes(daemon::agentless::CheckLeader& leader, const daemon::MembershipParts& server,
                    AgentPart& agent);

}  // namespace conclave::cli
