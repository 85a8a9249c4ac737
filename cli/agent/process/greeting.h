#pragma once

/// The banner of a node that a person starts. Scripts get banner() of surroundings.h instead.

#include <string>
#include <vector>

#include "cli/agent/config/agent_config.h"
#include "cli/agent/process/options.h"
#include "cli/agent/process/surroundings.h"

namespace conclave::cli {

/// Returns the release, where the node listens, its web interface, and commands that reach it.
std::string greeting(const AgentConfig& config, const Identity& identity,
                     const std::vector<ListeningPlace>& places);

}  // namespace conclave::cli
