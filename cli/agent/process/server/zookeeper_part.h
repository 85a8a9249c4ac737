#pragma once

/// Builds a server's ZooKeeper port from its configuration and its other parts.

#include <memory>

#include "cli/agent/config/agent_config.h"
#include "cli/agent/process/options.h"
#include "daemon/command/zookeeper_commands.h"
#include "daemon/expiry/replica_jobs.h"
#include "daemon/members/raft_control.h"
#include "daemon/zookeeper/server/port.h"

namespace conclave::cli {

daemon::ZkAdvertise zookeeper_addresses(const AgentConfig& config, const Identity& identity);
/// Publishes those addresses, or removes the stored ones if the port is off.
daemon::Advertisement zookeeper_advertisement(const daemon::ZkAdvertise& addresses);

/// The last three arguments outlive the port.
std::unique_ptr<daemon::zookeeper::Port> make_zookeeper_port(
    const AgentConfig& config, const Identity& identity, daemon::AccessContext& context,
    daemon::LeaderTimers& timers, daemon::LargeReads& large_reads, const daemon::RaftControl& raft);

}  // namespace conclave::cli
