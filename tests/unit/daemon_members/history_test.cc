// One cluster, never two: the rule as tables, and its properties over all pairs of histories.

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <bit>
#include <filesystem>
#include <vector>

#include "base/core/epoch.h"
#include "base/run/file.h"
#include "base/run/random.h"
#include "daemon/cluster/members/history/note.h"
#include "daemon/cluster/members/history/rule.h"
#include "daemon/cluster/members/history/takeover.h"

namespace conclave::daemon::history_test {
namespace {

using namespace std::chrono_literals;
using enum Verdict::Action;
using enum ClusterHistory::Stage;
using Kind = Sighting::Kind;

constexpr std::uint32_t low = next_epoch(0, 1);
constexpr std::uint32_t middle = next_epoch(0, 2);
constexpr std::uint32_t high = next_epoch(0, 3);
constexpr std::uint32_t later = next_epoch(high, 0);

Sighting server(std::uint64_t epoch, ClusterHistory::Stage stage, std::string address = "b") {
  return {.kind = Kind::server,
          .where = address,
          .history = {
              .cluster_id = "id", .epoch = epoch, .stage = stage, .address = address, .voters = 3}};
}

Sighting leader(std::uint64_t epoch, std::uint64_t voters, Nanos served,
                std::string address = "b") {
  Sighting one = server(epoch, begun, std::move(address));
  one.history.voters = voters;
  one.history.has_leader = one.history.is_leader = true;
  one.history.uptime.add({1000h - served, 1000h});
  return one;
}

bool ends(const Sighting& self, const Sighting& other) {
  return !judge_running_history(self.history, std::vector{other}).may_serve();
}

TEST(Epoch, each_recovery_sorts_after_the_last_as_a_number_and_in_names) {
  std::uint32_t epoch = 7;
  for (std::uint64_t count = 8; count < 4000; ++count) {
    const std::uint32_t next = next_epoch(epoch, count % 2 == 0 ? 0 : epochs_per_recovery - 1);
    ASSERT_GT(next, epoch);
    ASSERT_GT(fmt::format("{:04}-", next), fmt::format("{:04}-", epoch));
    ASSERT_TRUE(count > 3293 || recoveries_in(next) == count) << count;
    epoch = next;
  }
  EXPECT_NE(low, high);
}

TEST(NewHistory, each_sighting_has_its_verdict_for_a_bootstrap_a_command_and_a_first_start) {
  Sighting follower = leader(0, 3, 1h);
  follower.history.is_leader = false;
  Sighting stranger = leader(0, 3, 1h);
  stranger.history.cluster_id = "other";
  const auto waits = Verdict::Action::wait;
  const struct {
    const char* name;
    std::vector<Sighting> seen;
    Verdict::Action bootstrap, command, first_start;
  } rows[] = {
      {"silence", {{.kind = Kind::silence}}, serve, serve, serve},
      {"agent", {{.kind = Kind::agent}}, serve, serve, serve},
      {"empty server", {{.kind = Kind::empty_server}}, serve, serve, serve},
      {"refusal", {{.kind = Kind::refusal}}, waits, waits, waits},
      {"backups", {Sighting::in_backups("/b", "grow")}, waits, waits, waits},
      {"minority", {server(0, begun)}, waits, serve, serve},
      {"one server twice", {server(0, begun), server(0, begun)}, waits, serve, serve},
      {"majority", {server(0, begun), server(0, begun, "c")}, waits, waits, waits},
      {"follower", {follower}, waits, waits, waits},
      {"original", {follower, leader(0, 3, 1s)}, waits, abandon, abandon},
      {"other cluster", {stranger}, waits, serve, serve},
      {"other datacenter", {{.kind = Kind::other_datacenter}}, waits, serve, serve},
      {"serving successor", {leader(low, 1, 1s)}, waits, abandon, abandon},
      {"equal epoch", {leader(middle, 1, 1s)}, waits, abandon, abandon},
      {"leaderless successor", {server(low, begun)}, waits, waits, waits},
      {"lower candidate", {server(low, proposed)}, waits, waits, serve},
      {"higher candidate", {server(high, proposed)}, waits, waits, waits},
      {"abandoned", {server(later, abandoned)}, waits, serve, serve},
  };
  for (const auto& row : rows) {
    SCOPED_TRACE(row.name);
    EXPECT_EQ(judge_new_history({}, row.seen).action, row.bootstrap);
    ClusterHistory self{.cluster_id = "id", .epoch = middle};
    EXPECT_EQ(judge_new_history(self, row.seen).action, row.command);
    self.address = "a";
    const Verdict verdict = judge_new_history(self, row.seen);
    EXPECT_EQ(verdict.action, row.first_start);
    EXPECT_EQ(verdict.reason.empty(), verdict.may_serve());
  }
}

TEST(NewHistory, exactly_one_of_two_waiting_successors_begins) {
  for (const auto epoch : {1U, low, middle, high, later}) {
    const std::vector a{server(middle, proposed, "a")};
    const std::vector b{server(epoch, proposed, "b")};
    EXPECT_NE(judge_new_history(a[0].history, b).may_serve(),
              judge_new_history(b[0].history, a).may_serve());
  }
}

constexpr unsigned periods = 5;

/// It has served in each period whose bit is set, and serves again since the end of the last.
Sighting leader_in(unsigned bits, Nanos period, std::uint64_t epoch, std::uint64_t voters) {
  Sighting one = leader(epoch, voters, 0s);
  for (unsigned ago = 0; ago < periods; ++ago) {
    if (((bits >> ago) & 1U) != 0)
      one.history.uptime.add({1000h - (ago + 1) * period, 1000h - ago * period});
  }
  return one;
}

void check_pair(unsigned a_bits, unsigned b_bits, Nanos period) {
  SCOPED_TRACE(fmt::format("{:05b} and {:05b}, {} ns each", a_bits, b_bits, period.count()));
  for (const auto epoch : {0U, 1U, high, later}) {
    for (const auto voters : {1U, 3U, 5U}) {
      Sighting a = leader_in(a_bits, period, epoch, voters);
      const Sighting b = leader_in(b_bits, period, low, 3);
      const bool a_ends = ends(a, b);
      ASSERT_NE(a_ends, ends(b, a));
      const bool served_all_along = a_bits != b_bits && (a_bits & b_bits) == b_bits;
      ASSERT_FALSE(a_ends && served_all_along && std::bit_width(a_bits) > std::bit_width(b_bits));
      const bool served_meanwhile = a_bits % 2 > b_bits % 2 && period > history_lead_max;
      ASSERT_FALSE(a_ends && served_meanwhile);
      a.history.uptime.add({1000h, 2000h});
      ASSERT_EQ(ends(a, b), a_ends) << "the verdict depends on when it is asked for";
    }
  }
}

TEST(RunningHistory, exactly_one_of_two_gives_way_whatever_their_sizes_and_epochs) {
  for (const auto period : {1min, 60min, 3000min}) {
    for (unsigned a = 0; a < 1U << periods; ++a) {
      for (unsigned b = 0; b < 1U << periods; ++b)
        ASSERT_NO_FATAL_FAILURE(check_pair(a, b, period));
    }
  }
}

TEST(RunningHistory, production_goes_on) {
  const struct {
    const char* name;
    std::vector<UptimeSpan> production, other;
  } rows[] = {
      {"old majority", {{61s, 90s}}, {{1s, 60s}, {62s, 90s}}},
      {"old successor", {{3h, 900h}}, {{1h, 2h}, {899h, 900h}}},
      {"old rehearsal", {{1h, 900h}}, {{2h, 50h}, {899h, 900h}}},
      {"beside the original", {{1h, 900h}}, {{2h, 900h}}},
      {"restart", {{1h, 3h}, {3h + 5min, 4h}}, {{2h, 4h}}},
      {"last after a power cut", {{3h, 50h}, {61h, 62h}}, {{1h, 2h}, {60h, 62h}}},
      {"original stopped late", {{2h, 5h}}, {{1h, 3h}, {4h, 5h}}},
  };
  for (const auto& row : rows) {
    for (const auto epoch : {0U, high, later}) {
      Sighting production = leader(low, 1, 0s, "a");
      Sighting other = leader(epoch, 5, 0s);
      production.history.uptime.spans = row.production;
      other.history.uptime.spans = row.other;
      EXPECT_FALSE(ends(production, other)) << row.name;
      EXPECT_TRUE(ends(other, production)) << row.name;
    }
  }
}

TEST(RunningHistory, only_the_leader_of_another_history_ends_one) {
  Sighting successor = leader(low, 1, 1h, "a");
  EXPECT_FALSE(ends(successor, server(high, begun)));
  EXPECT_FALSE(ends(successor, {.kind = Kind::refusal}));
  EXPECT_TRUE(ends(successor, leader(low, 1, 2h))) << "a copied disk";
  EXPECT_TRUE(ends(successor, leader(low, 3, 1s))) << "a copied disk";
  successor.history.is_leader = false;
  EXPECT_FALSE(ends(successor, leader(low, 1, 2h))) << "its own leader is leaving";
}

TEST(RunningHistory, a_resumed_vm_gives_way_once_its_clock_is_set) {
  const Sighting production = leader(low, 1, 5h, "a");
  Sighting resumed = leader(0, 1, 0s);
  resumed.history.uptime = {};
  ServingSpan serving;
  const auto tick = [&](Nanos boot, Nanos wall) {
    serving.note_leader(boot, wall);
    resumed.history.uptime.add(serving.span);
  };
  tick(1s, 990h);
  tick(2s, 990h + 1s);
  EXPECT_EQ(resumed.history.uptime.spans.size(), 1U);
  EXPECT_FALSE(ends(production, resumed));
  tick(3s, 1000h);
  EXPECT_FALSE(ends(production, resumed));
  EXPECT_TRUE(ends(resumed, production));
}

TEST(UptimeSpans, many_restarts_do_not_hide_a_long_pause) {
  Uptime uptime{{{1h, 2h}}};
  for (auto start = 100h; start < 300h; ++start) uptime.add({start, start + 59min});
  EXPECT_EQ(uptime.spans.size(), Uptime::spans_max);
  EXPECT_FALSE(uptime.covers(50h));
  for (auto start = 100h; start < 300h; ++start) EXPECT_TRUE(uptime.covers(start));
}

TEST(Takeover, an_agent_first_tries_its_servers_and_returns_only_when_they_have_ended) {
  Takeover takeover;
  takeover.join(1h);
  EXPECT_FALSE(takeover.is_permitted(low, {.has_tried = false}, 1h));
  EXPECT_TRUE(takeover.is_permitted(low, {}, 1h + 1s));
  EXPECT_FALSE(takeover.is_adrift({}, 1h + 1s));
  EXPECT_TRUE(takeover.is_adrift({}, 1h + Takeover::patience));
  takeover.release(2h);
  EXPECT_TRUE(takeover.is_adrift({false, 2h - 1s}, 2h));
  EXPECT_FALSE(takeover.is_adrift({true, 2h - 1s}, 2h));
  EXPECT_FALSE(takeover.is_adrift({false, 2h + 1s}, 2h + 2s));
}

TEST(Takeover, an_agent_follows_another_history_only_when_its_leader_is_gone) {
  Takeover after_loss;
  EXPECT_FALSE(after_loss.is_permitted(low, {true, 9s}, 10s));
  EXPECT_TRUE(after_loss.is_permitted(low, {false, 9s}, 12s));
  Takeover beside;
  EXPECT_FALSE(beside.is_permitted(low, {true, 9s}, 10s));
  EXPECT_FALSE(beside.is_permitted(high, {true, 19s}, 20s));
  EXPECT_FALSE(beside.is_permitted(low, {false, 19s}, 25s));
  EXPECT_TRUE(beside.is_permitted(low, {false, 19s}, 19s + Takeover::patience));
}

TEST(HistoryNoteFile, it_is_read_back_and_any_damage_is_an_error) {
  const std::string directory = testing::TempDir() + random_uuid();
  const std::string path = directory + "/history";
  EXPECT_FALSE(is_history_abandoned(directory));
  ASSERT_TRUE(write_history_note(directory, {.former_servers = {"a:1"}, .abandoned = "why"}));
  EXPECT_TRUE(is_history_abandoned(directory));
  const std::string bytes = read_file(path).value_or("");
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string flipped = bytes;
    flipped[at] ^= 1;
    for (const std::string& damaged : {flipped, bytes.substr(0, at)}) {
      ASSERT_TRUE(write_file_atomically(path, damaged));
      EXPECT_FALSE(read_history_note(directory).has_value()) << at;
    }
  }
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace conclave::daemon::history_test
