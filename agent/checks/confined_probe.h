#pragma once

/// Runs a confined check (api/http/probe_target.h). Each run resolves the target once, and probes
/// the permitted addresses by number, so a name cannot change between the decision and the
/// connection.

#include <functional>
#include <memory>

#include "agent/checks/periodic_runner.h"
#include "api/model/agent_check.h"

namespace conclave::agent {

/// Its probes must not follow redirects to other hosts.
using ProbeFactory = std::function<Probe(const std::shared_ptr<const api::CheckDefinition>&)>;

/// Critical, with the reason, if the target has no permitted address. Agent loop.
Task<CheckResult> probe_confined(Loop* loop, std::shared_ptr<const api::CheckDefinition> check,
                                 ProbeFactory make_probe);

}  // namespace conclave::agent
