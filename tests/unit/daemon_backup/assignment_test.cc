#include "daemon/operations/backup/assignment.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

namespace conclave::daemon::backup {
namespace {

using namespace std::chrono_literals;

/// Three ready servers, of which "a" leads.
struct RosterTest : testing::Test {
  AssignmentReply& reply(std::size_t server) {
    return servers[server].reply.emplace(AssignmentReply{true});
  }
  std::string after(Nanos time) { return roster.choose(servers, now += time); }

  std::vector<Candidate> servers = {{"a", true, AssignmentReply{true}},
                                    {"b", false, AssignmentReply{true}},
                                    {"c", false, AssignmentReply{true}}};
  Roster roster;
  Nanos now = 1h;
};

TEST_F(RosterTest, prefers_a_follower_and_keeps_it) {
  servers[1].reply.reset();
  EXPECT_EQ(after(1s), "c");
  reply(1);
  EXPECT_EQ(after(1s), "c");
}

TEST_F(RosterTest, takes_the_leader_only_while_no_follower_is_ready) {
  servers[1].reply.reset();
  reply(2).is_ready = false;
  EXPECT_EQ(after(1s), "a");
  reply(2);
  reply(0).progress = Progress{.running = api::BackupActivity{}};
  EXPECT_EQ(after(1s), "a") << "its snapshot is not interrupted";
  reply(0).progress = Progress{};
  EXPECT_EQ(after(1s), "c");
}

TEST_F(RosterTest, a_new_leader_keeps_the_server_assigned) {
  reply(2).progress = Progress{};
  EXPECT_EQ(after(1s), "c");
}

TEST_F(RosterTest, replaces_a_server_that_is_silent_or_stopping_or_removed) {
  EXPECT_EQ(after(1s), "b");
  servers[1].reply.reset();
  EXPECT_EQ(after(1s), "b");
  EXPECT_EQ(after(2s), "c");
  reply(1);
  reply(2).is_ready = false;
  EXPECT_EQ(after(1s), "b");
  servers.erase(servers.begin() + 1);
  EXPECT_EQ(after(1s), "a");
}

TEST_F(RosterTest, tries_every_server_in_turn_and_stays_with_one_that_works) {
  EXPECT_EQ(after(1s), "b");
  reply(1).progress = reply(2).progress = Progress{.error = "no credentials"};
  EXPECT_EQ(after(1s), "b");
  EXPECT_EQ(after(30s), "c");
  EXPECT_EQ(after(1s), "c");
  EXPECT_EQ(after(30s), "a");
  EXPECT_EQ(after(10min), "a");
  reply(0).progress = Progress{.error = "storage is away"};
  EXPECT_EQ(after(1s), "a");
  EXPECT_EQ(after(30s), "b");
}

}  // namespace
}  // namespace conclave::daemon::backup
