// Servers that return at another address, with a new disk, or as a duplicate.

#include <filesystem>

#include "daemon/core/tables/members.h"
#include "raft/core/configuration.h"
#include "tests/unit/daemon_members/test_cluster.h"

namespace conclave::daemon {
namespace {

using std::chrono::seconds;

/// The server returns with a new node id, because the old one was stored on the lost disk.
TEST_F(MembershipTest, server_with_a_new_disk_is_admitted_at_once_but_a_second_host_is_not) {
  start_three();
  auto second_host = options(3);
  second_host.node_info.node.id = "00000000-0000-0000-0000-000000000033";
  second_host.node_info.node.address = "10.0.0.33";
  second_host.node_info.rpc_address = "10.0.0.33:8300";
  second_host.promise_path = directory / "second" / "raft" / "bootstrap";
  second_host.retry_join = {"10.0.0.1"};
  TestNode& second = start(second_host);
  run(seconds(5));
  EXPECT_FALSE(second.is_admitted());
  stop(node(3));
  run(seconds(2));
  EXPECT_FALSE(second.is_admitted());
  stop(second);
  std::filesystem::remove_all(directory / "n3");
  auto wiped = options(3);
  wiped.node_info.node.id = "00000000-0000-0000-0000-000000000034";
  wiped.retry_join = {"10.0.0.1"};
  TestNode& back = start(wiped);
  run(seconds(2));
  EXPECT_TRUE(back.is_admitted());
  EXPECT_EQ(back.status(), "alive");
  EXPECT_FALSE(in_configuration(node(3)));
}

TEST_F(MembershipTest, members_that_have_exchanged_their_addresses_are_moved) {
  start_three();
  stop(node(2));
  stop(node(3));
  for (const auto& [n, address] : {std::pair(2, "10.0.0.3"), std::pair(3, "10.0.0.2")}) {
    auto moved = options(n);
    moved.node_info.node.address = address;
    moved.node_info.rpc_address = std::string(address) + ":8300";
    moved.retry_join = {"10.0.0.1"};
    restart(node(static_cast<std::size_t>(n)), std::move(moved));
  }
  run(seconds(10));
  const raft::Configuration& configuration = node(1).shared->configuration;
  EXPECT_EQ(raft::find_server(configuration, {node(2).id()})->address, "10.0.0.3:8300");
  EXPECT_EQ(raft::find_server(configuration, {node(3).id()})->address, "10.0.0.2:8300");
  EXPECT_EQ(voters(node(1)), 3u);
}

TEST_F(MembershipTest, a_member_whose_address_changed_is_moved) {
  start_three();
  auto moved = options(3);
  moved.node_info.node.address = "10.0.0.33";
  moved.node_info.rpc_address = "10.0.0.33:8300";
  moved.retry_join = {"10.0.0.1"};
  TestNode& back = restart(node(3), std::move(moved));
  run(seconds(8));
  EXPECT_EQ(raft::find_server(back.shared->configuration, {back.id()})->address, "10.0.0.33:8300");
  EXPECT_EQ(find_member(back.shared->rows, "n3")->address, "10.0.0.33");
}

TEST_F(MembershipTest, the_probe_of_the_old_address_counts_towards_the_search_for_an_original) {
  start_three();
  auto moved = options(3);
  moved.node_info.node.address = "10.0.0.33";
  moved.node_info.rpc_address = "10.0.0.33:8300";
  start_delay = seconds(2);
  const TestNode& back = restart(node(3), std::move(moved));
  run(std::chrono::milliseconds(750));
  EXPECT_EQ(back.shared, nullptr);
  run(std::chrono::milliseconds(500));
  EXPECT_NE(back.shared, nullptr);
}

TEST_F(MembershipTest, copy_of_a_data_directory_is_refused_permanently) {
  start_three();
  auto copied = options(3);
  copied.node_info.node.address = "10.0.0.33";
  copied.node_info.rpc_address = "10.0.0.33:8300";
  copied.node_info.cluster_id = node(3).options.node_info.cluster_id;
  copied.node_info.incarnation = node(3).options.node_info.incarnation;
  copied.copy_path = directory / "copy";
  // The copy starts while the original is restarting.
  stop(node(3));
  TestNode& copy = start(copied, node(1).shared->configuration);
  run(seconds(1));
  TestNode& original = restart(node(3), options(3));
  run(seconds(3));
  ASSERT_TRUE(copy.gave_up);
  EXPECT_TRUE(copy.gave_up->contains("two processes run as server n3")) << *copy.gave_up;
  EXPECT_EQ(copy.shared, nullptr);
  EXPECT_FALSE(original.gave_up);
  stop(copy);
  run(seconds(3));
  const raft::Configuration& configuration = original.shared->configuration;
  EXPECT_EQ(raft::find_server(configuration, {original.id()})->address, "10.0.0.3:8300");
  EXPECT_EQ(find_member(original.shared->rows, "n3")->address, "10.0.0.3");
  // The copy is refused even after the original has stopped.
  stop(original);
  TestNode again(*this, copied);
  copied.recorded = configuration;
  Membership membership(again.jobs, again, again, again, again, again, copied, {});
  const auto started = membership.start();
  ASSERT_FALSE(started);
  EXPECT_TRUE(started.error().message.contains("two processes run")) << started.error().message;
}

}  // namespace
}  // namespace conclave::daemon
