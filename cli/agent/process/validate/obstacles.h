#pragma once

/// Finds what would stop a node's start on this host, by running the start's own steps that leave
/// nothing behind. It binds each port for a moment. It calls no other node, and opens neither the
/// state nor the log. Call it before there are threads: as root, it reads files as the owner of the
/// data directory.

#include <functional>

#include "base/core/result.h"
#include "cli/agent/config/agent_config.h"

namespace conclave::cli {

struct StartFindings {
  TextList obstacles;
  TextList warnings;
};

/// `load` reads the configuration as a start does. Its data_dir is "" if the files name none.
StartFindings find_start_obstacles(const std::function<Result<AgentConfig>()>& load);

/// These two open the node's sockets for a moment, as the caller. The node may be running.
Result<void> try_ports(const AgentConfig& config);
Result<void> try_unix_sockets(const AgentConfig& config);

}  // namespace conclave::cli
