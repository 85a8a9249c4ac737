#pragma once

/// The problems of a client agent. It evaluates the rules over its own facts, exports the result,
/// and adds it to a server's report when a client asks. Main thread.

#include <string>

#include "agent/link/link.h"
#include "api/rest/router.h"
#include "cli/agent/process/role.h"
#include "daemon/operations/problems/monitor.h"
#include "daemon/operations/problems/node_sampler.h"

namespace conclave::cli {

class ClientProblems {
 public:
  /// `link` outlives this object.
  ClientProblems(const RoleParts& parts, agent::Link& link);

  void add_route(api::Router& router, AgentPart& agent);

 private:
  Task<api::ProblemReport> examine();
  Task<api::Response> answer(AgentPart* agent, api::Request request);

  const std::string node_name_;
  const std::string datacenter_;
  const Clock& clock_;
  agent::Link& link_;
  daemon::problems::NodeSampler sampler_;
  daemon::problems::Monitor monitor_;
};

}  // namespace conclave::cli
