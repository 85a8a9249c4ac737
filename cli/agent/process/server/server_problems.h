#pragma once

/// Connects the examiner of problems with the subsystems of a server. Main thread.

#include <map>
#include <string>
#include <vector>

#include "cli/agent/process/process_facts.h"
#include "cli/agent/process/role.h"
#include "daemon/server/server.h"
#include "daemon/http/context.h"
#include "daemon/problems/examiner.h"

namespace conclave::cli {

class ServerProblems {
 public:
  /// `server` and `front` outlive this object.
  ServerProblems(const RoleParts& parts, ServerPart& server, daemon::ServerContext& front);

  daemon::problems::Monitor& monitor() { return examiner_.monitor(); }
  void reconfigure(const AgentConfig& config);
  void stop() { examiner_.stop(); }

 private:
  void complete_node(daemon::problems::NodeFacts& facts) const;
  Task<void> complete_cluster(daemon::problems::Facts* facts, daemon::RaftConfigurationView view);

  ServerPart& server_;
  const TlsPart& tls_;
  const ProcessFacts add_process_facts_;
  daemon::ServerContext& front_;
  const bool is_reachable_without_key_;
  std::map<std::string, std::string> settings_;  ///< Those that all servers should share.
  std::vector<std::string> unused_client_cas_;
  bool etcd_needs_certificates_ = false;
  daemon::problems::Examiner examiner_;
};

}  // namespace conclave::cli
