#pragma once

/// Several servers' Memberships in memory, on one loop: calls go from one to the other by address,
/// Raft is a configuration that changes at once, and the state is one set of rows per cluster.

#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/run/file.h"
#include "base/run/random.h"
#include "daemon/cluster/members/membership.h"
#include "daemon/cluster/security/server_security.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/core/store/memory_rows.h"
#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/members.h"
#include "daemon/core/tables/nodes.h"
#include "raft/core/configuration.h"

namespace conclave::daemon {

class FakeClock final : public Clock {
 public:
  Nanos boot_now() const override { return now; }
  Nanos wall_now() const override { return now; }
  Nanos now{std::chrono::hours(1)};
};

class TestCluster;

/// What all servers of one cluster agree on.
struct SharedState {
  raft::Configuration configuration;
  raft::Index index{1};
  raft::Term term{1};
  std::string leader;  ///< Id.
  MemoryRows rows;
  std::set<std::string> present;  ///< Ids that have this cluster's log.
};

/// One server (or client) with everything that Membership asks for.
class TestNode final : public api::Rpc,
                       public api::RpcHandlers,
                       public Replica,
                       public RaftControl,
                       public Reader {
 public:
  TestNode(TestCluster& cluster, MembershipOptions options);

  // api::Rpc, api::RpcHandlers
  Task<Result<std::string>> call(std::string address, api::RpcMethod method, std::string body,
                                 Nanos timeout) override;
  void add(const api::RpcRow& row, api::RpcHandler handler) override {
    handlers[row.method] = std::move(handler);
  }
  // Replica
  Task<Result<Outcome>> propose(Command command) override;
  Task<Result<ReadPermit>> read_permit(Consistency) override { co_return ReadPermit{}; }
  bool read_permit_now(Consistency, ReadPermit&) override { return true; }
  LeaderInfo leader() const override;
  std::uint64_t cluster_time_ms() const override;
  void on_changes(std::function<void(const std::shared_ptr<const ChangeSet>&)>) override {}
  void on_leadership(std::function<void(bool)> listener) override {
    leadership.push_back(std::move(listener));
  }
  // RaftControl
  raft::Configuration configuration() const override;
  raft::Index configuration_index() const override {
    return shared ? shared->index : raft::Index{};
  }
  raft::Index commit_index() const override { return configuration_index(); }
  raft::Index last_index() const override { return configuration_index(); }
  raft::Term term() const override { return shared ? shared->term : raft::Term{}; }
  std::optional<raft::Term> term_at(raft::Index) const override { return term(); }
  bool is_leader() const override { return shared && shared->leader == id(); }
  bool is_transferring() const override { return false; }
  std::vector<raft::PeerStanding> peers() const override;
  Nanos tick_length() const override { return std::chrono::milliseconds(50); }
  Nanos heartbeat() const override { return std::chrono::milliseconds(100); }
  Result<void> change_membership(std::span<const raft::MembershipChange> changes) override;
  Result<void> transfer_leadership(raft::NodeId target) override;
  // Reader
  ReadSnapshot open() override;

  const std::string& id() const { return options.node_info.node.id; }
  bool is_admitted() const;
  /// This server's row of the member table, as text; "" = none.
  std::string status() const;

  TestCluster& world;
  Metrics metrics;
  JobRunner jobs;
  MembershipOptions options;
  SharedState* shared = nullptr;
  MemoryRows no_rows;
  /// The last one that reached its log: a server that was removed does not hear of it.
  mutable raft::Configuration log_configuration;
  std::map<api::RpcMethod, api::RpcHandler> handlers;
  std::vector<std::function<void(bool)>> leadership;
  std::unique_ptr<Membership> membership;
  std::unique_ptr<ServerSecurity> security;
  std::optional<std::string> gave_up;
  bool up = true;
  Nanos down_since{};
  bool is_disk_hung = false;   ///< It answers heartbeats, but stores no entry.
  bool lacks_entries = false;  ///< A command was proposed while its disk hung.
};

class TestCluster : public testing::Test {
 protected:
  TestCluster();
  ~TestCluster() override;

 public:
  /// Options of server `n` at 10.0.0.n, with its own directory.
  MembershipOptions options(int n);
  /// Starts it, and runs what is ready.
  TestNode& start(MembershipOptions options, raft::Configuration log = {});
  /// It stops, as killed; its directory and log stay.
  void stop(TestNode& node);
  /// Starts again from its directory and log; `node_info` may have changed.
  TestNode& restart(TestNode& node, MembershipOptions options);
  /// Time passes in quarters of a second.
  void run(Nanos duration);
  /// Runs a task until it is done.
  template <class T>
  T finish(Task<T> task) {
    std::optional<T> result;
    auto keep = [](Task<T> work, std::optional<T>* out) -> Task<void> {
      *out = co_await std::move(work);
    };
    loop.spawn("test", keep(std::move(task), &result));
    for (int turn = 0; turn < 200 && !result; ++turn) {
      loop.run_ready();
      if (!result) clock.now += std::chrono::milliseconds(100), tick();
    }
    EXPECT_TRUE(result.has_value()) << "the task does not end";
    return std::move(*result);
  }
  TestNode* find_address(const std::string& address);
  TestNode* find_id(const std::string& id);
  void elect(SharedState& shared, const std::string& leader);
  void elect_if_due(SharedState& shared);
  SharedState& cluster_of(const std::string& cluster_id) { return clusters[cluster_id]; }

  Loop loop{"main"};
  FakeClock clock;
  std::map<std::string, SharedState> clusters;
  std::vector<std::unique_ptr<TestNode>> nodes;
  std::filesystem::path directory;
  Nanos start_delay{};         ///< Passes between the construction of a node and its start.
  std::string operator_token;  ///< May do everything, where somebody asks.

 private:
  void tick();
};

class MembershipTest : public TestCluster {
 protected:
  TestNode& start_alone(int n) {
    auto alone = options(n);
    alone.node_info.bootstrap = true;
    return start(std::move(alone));
  }
  TestNode& start_joining(int n, std::vector<std::string> addresses) {
    auto joining = options(n);
    joining.retry_join = std::move(addresses);
    return start(std::move(joining));
  }
  TestNode& start_founder(int n, std::uint64_t expect, std::vector<std::string> addresses = {}) {
    auto founder = options(n);
    founder.node_info.expect = expect;
    founder.retry_join = std::move(addresses);
    return start(std::move(founder));
  }
  /// A cluster of three voters: 1 leads.
  void start_three() {
    start_alone(1);
    start_joining(2, {"10.0.0.1"});
    start_joining(3, {"10.0.0.1"});
    run(std::chrono::seconds(15));
    ASSERT_EQ(voters(node(1)), 3u);
  }
  /// Lets autopilot take the third vote.
  void permit_two_voters() {
    api::AutopilotConfig config = node(1).options.autopilot;
    config.min_quorum = 2;
    ASSERT_TRUE(finish(node(1).propose({.body = SetAutopilot{.config = config}})));
  }
  TestNode& node(std::size_t n) { return *nodes[n - 1]; }
  static std::size_t voters(const TestNode& node) {
    std::size_t count = 0;
    for (const raft::Server& server : node.shared->configuration.servers) {
      if (server.suffrage == raft::Suffrage::voter) ++count;
    }
    return count;
  }
  static bool in_configuration(const TestNode& node) {
    return raft::find_server(node.shared->configuration, {node.id()}) != nullptr;
  }
  std::string health(int n) {
    const auto check = find_check(node(1).shared->rows, "n" + std::to_string(n), "serfHealth");
    return check ? check->status : "";
  }
};

}  // namespace conclave::daemon
