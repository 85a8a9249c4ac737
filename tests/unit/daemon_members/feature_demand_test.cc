// The feature level rises on demand, once every server supports it.

#include "daemon/cluster/members/feature_demand.h"

#include <gtest/gtest.h>

#include "api/model/record.h"
#include "daemon/cluster/members/seal_exchange.h"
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
    EXPECT_EQ(method, api::RpcMethod::exchange_seal);
    const auto reply = answer_seal_exchange(address == "c" ? last_seal : second_seal, body);
    const std::uint64_t level = address == "c" ? level_of_last : supported_feature_level;
    if (level == 0) co_return fail(ErrorCode::not_found, "method 14 is not supported here");
    SealExchange exchange = api::decode_record<SealExchange>(reply.value()).value();
    exchange.feature_level = level;
    co_return api::encode_record(exchange);
  }
  std::uint64_t level_of_last = supported_feature_level;
  Seal second_seal{"", {}};
  Seal last_seal{"", {}};
};

class FeatureDemandTest : public testing::Test {
 protected:
  FeatureDemandTest() { replica.known_leader = {.is_leader = true, .leader_id = "a"}; }
  std::uint64_t level_after_demand(std::uint64_t level = locks_level) {
    demand.want(level);
    loop.run_ready();
    return feature_level(replica.rows);
  }

  Loop loop{"main"};
  FakeReplica replica{loop};
  ThreeServers servers;
  Others others;
  Seal seal{"", {}};
  FeatureDemand demand{loop, others, replica, servers, seal};
};

TEST_F(FeatureDemandTest, rises_if_all_servers_support_it) {
  EXPECT_EQ(level_after_demand(), locks_level);
  EXPECT_TRUE(seal.keys().empty());
}

TEST_F(FeatureDemandTest, a_new_cluster_begins_at_its_level_although_a_client_asked_for_less) {
  demand.want(locks_level);
  demand.begin_with(supported_feature_level);
  loop.run_ready();
  EXPECT_EQ(feature_level(replica.rows), supported_feature_level);
}

TEST_F(FeatureDemandTest, all_servers_can_unseal_what_the_leader_seals_at_the_new_level) {
  EXPECT_EQ(level_after_demand(release_0_3_level), release_0_3_level);
  const std::string sealed = seal.close("secret").value();
  EXPECT_EQ(others.second_seal.reveal(sealed), "secret");
  EXPECT_EQ(others.last_seal.reveal(sealed), "secret");
}

TEST_F(FeatureDemandTest, a_secret_that_a_follower_sealed_for_the_refused_command_outlives_it) {
  const std::string sealed = others.second_seal.close("secret").value();
  EXPECT_EQ(level_after_demand(release_0_3_level), release_0_3_level);
  EXPECT_EQ(seal.reveal(sealed), "secret");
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
