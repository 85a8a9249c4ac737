#pragma once

/// Describes a server's ZooKeeper port, from its configuration and its other parts.

#include "cli/agent/config/agent_config.h"
#include "cli/agent/process/options.h"
#include "daemon/command/zookeeper_commands.h"
#include "daemon/expiry/replica_jobs.h"
#include "daemon/members/raft_control.h"
#include "daemon/zookeeper/server/port_group.h"

namespace conclave::cli {

daemon::ZkAdvertise zookeeper_addresses(const AgentConfig& config, const Identity& identity);
/// Publishes those addresses, or removes the stored ones if the port is off.
daemon::Advertisement zookeeper_advertisement(const daemon::ZkAdvertise& addresses);

/// The last two arguments outlive the port.
daemon::zookeeper::PortSetting zookeeper_setting(const AgentConfig& config,
                                                 const Identity& identity,
                                                 const daemon::RaftControl& raft,
                                                 const daemon::Replica& replica);

}  // namespace conclave::cli
