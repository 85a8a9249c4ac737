#include "daemon/operations/backup/assignment.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "base/core/utc.h"
#include "daemon/operations/backup/own_directory.h"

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

TEST(OwnDirectories, a_moment_is_restorable_once_all_that_work_have_it) {
  api::BackupReport report{.server = "a"};
  EXPECT_EQ(add_own_directory(report, {.restorable_until = 7s}, 9s), 7s);
  EXPECT_EQ(add_own_directory(report, {}, 9s), 9s) << "a new server has nothing yet";
  EXPECT_EQ(report.server, "a");
  EXPECT_EQ(add_own_directory(report, {.server = "b", .restorable_until = 1s, .error = "full"}, 9s),
            9s);
  EXPECT_EQ(report.server + " " + report.error, "b full");
}

TEST(OwnDirectories, a_server_that_has_not_seen_a_request_is_awaited) {
  api::BackupReport report{.requests = 2};
  add_own_directory(report, {.requests = 1, .error = "an earlier failure"}, 9s);
  EXPECT_TRUE(report.running);
  EXPECT_EQ(report.error, "");
}

TEST(OwnDirectories, only_a_fresh_mark_of_another_server_shows_sharing) {
  const Nanos now = 1000h;
  EXPECT_TRUE(shows_other_writer("b " + format_utc(now - 6s), "a", now));
  const std::vector<std::string> marks = {"a " + format_utc(now), "b " + format_utc(now - 1min),
                                          "b " + format_utc(now + 1min), "b soon", ""};
  for (const std::string& mark : marks) EXPECT_FALSE(shows_other_writer(mark, "a", now)) << mark;
}

}  // namespace
}  // namespace conclave::daemon::backup
