// The feature level rises on demand, once every server supports it.

#include "daemon/members/feature_demand.h"

#include <gtest/gtest.h>

#include "api/model/record.h"
#include "daemon/security/acl_reconciler.h"
#include "tests/unit/daemon_expiry/fake_replica.h"

namespace conclave::daemon {
namespace {

/// Three servers; the local server is the first.
class ThreeServers final : public RaftControl {
 public:
  raft::Configuration configuration() const override {
    raft::Configuration all;
    for (const char* name : {"a", "b", "c"}) {
      all.servers.push_back({raft::NodeId{name}, {1}, name, raft::Suffrage::voter});
    }
    return all;
  }
  raft::Index configuration_index() const override { return {}; }
  raft::Index commit_index() const override { return {}; }
  raft::Index last_index() const override { return {}; }
  raft::Term term() const override { return {}; }
  std::optional<raft::Term> term_at(raft::Index) const override { return std::nullopt; }
  bool is_leader() const override { return true; }
  bool is_transferring() const override { return false; }
  std::vector<raft::PeerStanding> peers() const override { return {}; }
  Nanos tick_length() const override { return {}; }
  Nanos heartbeat() const override { return {}; }
  Result<void> change_membership(std::span<const raft::MembershipChange>) override { return {}; }
  Result<void> transfer_leadership(raft::NodeId) override { return {}; }
};

/// Reports the feature level that the other servers support.
class Others final : public api::Rpc {
 public:
  Task<Result<std::string>> call(std::string address, api::RpcMethod method, std::string body,
                                 Nanos) override {
    EXPECT_EQ(method, exchange_seal);
    EXPECT_TRUE(api::decode_record<SealExchange>(body)->keys.empty()) << "no secrets are told";
    const std::uint64_t level = address == "c" ? level_of_last : supported_feature_level;
    if (level == 0) co_return fail(ErrorCode::not_found, "method 14 is not supported here");
    co_return api::encode_record(SealExchange{.feature_level = level, .keys = {}});
  }
  std::uint64_t level_of_last = supported_feature_level;
};

class FeatureDemandTest : public testing::Test {
 protected:
  FeatureDemandTest() { replica.known_leader = {.is_leader = true, .leader_id = "a"}; }
  std::uint64_t level_after_demand() {
    demand.want(locks_level);
    loop.run_ready();
    return feature_level(replica.rows);
  }

  Loop loop{"main"};
  FakeReplica replica{loop};
  ThreeServers servers;
  Others others;
  FeatureDemand demand{loop, others, replica, servers};
};

TEST_F(FeatureDemandTest, rises_if_all_servers_support_it) {
  EXPECT_EQ(level_after_demand(), locks_level);
}

TEST_F(FeatureDemandTest, one_server_with_an_earlier_version_is_enough_to_prevent_it) {
  others.level_of_last = access_control_level;
  EXPECT_EQ(level_after_demand(), first_feature_level);
}

TEST_F(FeatureDemandTest, server_without_the_rpc_counts_as_an_earlier_version) {
  others.level_of_last = 0;
  EXPECT_EQ(level_after_demand(), first_feature_level);
}

}  // namespace
}  // namespace conclave::daemon
