#pragma once

/// The log's outputs besides standard output: a file and syslog.

#include <vector>

#include "base/run/log.h"
#include "cli/agent/config/agent_config.h"

namespace conclave::cli {

/// A file that cannot be written never stops the agent: the log says so, once until it works again.
std::vector<LogCopy> log_copies(const AgentConfig& config);

}  // namespace conclave::cli
