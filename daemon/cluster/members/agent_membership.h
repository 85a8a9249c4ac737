#pragma once

/// A node that keeps no copy of the state as one of the cluster: it learns servers from join lists
/// and from whoever introduces itself, presents itself to the leader by way of a server, and leaves
/// again. Which server it talks to is its owner's choice (agent/link). Main thread.

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/rpc/identity.h"
#include "api/rpc/rpc.h"
#include "base/core/result.h"
#include "base/jobs/runner.h"
#include "base/net/repeats.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "daemon/cluster/members/history/rule.h"
#include "daemon/cluster/members/history/takeover.h"
#include "daemon/cluster/members/records.h"
#include "daemon/cluster/members/server_lookup.h"

namespace conclave::daemon {

struct AgentMembershipOptions {
  NodeInfo card;                        ///< `server` is false.
  std::vector<std::string> start_join;  ///< As written; tried once.
  std::vector<std::string> retry_join;  ///< Tried whenever no server is reached.
  ServerLookup look_up;  ///< Adds to retry_join, whenever the cluster is not reached.
  Nanos retry_interval{std::chrono::seconds(30)};
  std::int64_t retry_max = 0;  ///< Until the first success; 0 = no end.
};

struct AgentMembershipCallbacks {
  /// RPC addresses of servers: all of them, or those that another agent knows.
  std::function<void(const std::vector<std::string>& servers, bool all)> learnt;
  /// A server is reached at present.
  std::function<bool()> connected;
  /// The process is to end with exit code 1, and that sentence.
  std::function<void(const std::string& sentence)> give_up;
  std::function<AgentContact()> contact = [] { return AgentContact{}; };
  /// The address of the server in use; "" = none.
  std::function<std::string()> server = [] { return std::string(); };
  /// The agent belongs to that history from now on.
  std::function<void(const UuidBytes& cluster_id, std::uint32_t epoch)> follows =
      [](const UuidBytes&, std::uint32_t) {};
  /// Makes an inquiry (history/lookout.h). May be empty.
  std::function<Task<std::vector<Sighting>>(const std::string& address)> look_at = {};
  /// See is_step_forward().
  std::function<std::uint64_t()> restored_at = [] { return std::uint64_t{0}; };
};

class AgentMembership {
 public:
  AgentMembership(JobRunner& jobs, api::Rpc& rpc, api::RpcHandlers& handlers,
                  AgentMembershipOptions options, AgentMembershipCallbacks callbacks);

  /// Before start(): the history that the agent followed in its last run.
  void remember(const UuidBytes& cluster_id, std::uint64_t epoch) {
    cluster_id_ = cluster_id;
    epoch_ = epoch;
  }
  /// Errors are start-up errors: join lists that cannot be read.
  Result<void> start();
  /// Follows that node's history if it is a server of a later rebuild, and may_follow() it.
  void met(const api::RpcIdentity& other);
  /// False if a server of that epoch would take this agent away from a working leader.
  bool may_follow(std::uint64_t epoch);

  // --- of one server, whose address is given
  /// Who are you, whom do you know.
  Task<Result<Introduction>> greet(std::string address);
  Task<Result<LeaseReply>> renew(std::string address);
  /// The leader lists this node as alive when it returns.
  Task<Result<void>> present(std::string address);
  Task<Result<std::vector<api::Member>>> list(std::string address);
  Task<Result<void>> leave(std::string address);
  /// `token`: secret of whoever wants that.
  Task<Result<void>> force_leave(std::string address, std::string name, bool prune,
                                 std::string token);

  /// Joins whoever is at that address ("host:port" or less): it is asked for its servers.
  Task<Result<void>> join(std::string address);

 private:
  struct JoinList {
    std::vector<std::string> addresses;
    bool done = false;
    std::int64_t failures = 0;
  };

  Result<std::vector<std::string>> parsed(const std::vector<std::string>& written) const;
  struct Round {
    std::size_t reached = 0;
    std::vector<std::string> failures;  ///< Those of the last batch that had any.
  };
  /// Greets the addresses batch by batch, until an answer leads to a server.
  Task<Round> greet_until_server(std::vector<std::string> addresses);
  Task<Result<Introduction>> greet_after(Nanos delay, std::string address);
  Task<JobResult> run_list(JoinList* list, bool once);
  Result<Introduction> on_introduce(const Introduction& said);
  void follow(const UuidBytes& cluster_id, std::uint64_t epoch);
  bool follows_unasked(std::uint64_t epoch);
  Result<void> choose_history(const Introduction& said, bool is_in_use);
  Task<void> look_for_successor(std::string address);
  Task<void> check_own_server();
  Introduction own_introduction() const;
  Result<void> note(const Introduction& said);

  JobRunner& jobs_;
  const Clock& clock_;
  api::Rpc& rpc_;
  AgentMembershipOptions options_;
  const AgentMembershipCallbacks callbacks_;
  JoinList start_join_;
  JoinList retry_join_;
  Takeover takeover_;
  UuidBytes cluster_id_{};
  std::optional<std::uint64_t> epoch_;  ///< Of the history that the agent follows.
  std::set<std::string> asked_;         ///< The addresses with an inquiry under way.
  bool knows_other_history_ = false;
  Repeats said_;
  std::vector<std::string> servers_;  ///< Learnt last; Introduction::servers_max.
};

}  // namespace conclave::daemon
