#pragma once

/// Runs probes for the cluster's leader, beside the checks of the local state. Agent loop.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "agent/checks/check_runners.h"
#include "agent/checks/periodic_runner.h"

namespace conclave::agent {

class ClusterProbes {
 public:
  /// Gets silence or a refused connection before the thresholds do. Returns the result that counts.
  using Doubt = std::function<Task<CheckResult>(CheckResult)>;

  /// `checks` makes the probes, with this agent's TLS settings and limits.
  ClusterProbes(Loop& loop, CheckRunners& checks) : loop_(loop), checks_(checks) {}

  /// Replaces the probe of that key. Only HTTP, TCP, UDP, gRPC and H2PING checks are run. With
  /// `inherited`, even the first results must pass the thresholds to change that status.
  void start(const std::string& key, api::CheckDefinition check,
             std::optional<CheckStatus> inherited, Doubt doubt, Publish publish);
  void stop(const std::string& key);
  /// Runs a probe once for the leader, which is another server.
  Task<CheckResult> run_once(api::CheckDefinition check);

 private:
  Loop& loop_;
  CheckRunners& checks_;
  std::map<std::string, std::shared_ptr<PeriodicRunner>> runners_;
};

}  // namespace conclave::agent
