#include "daemon/operations/trends/samples.h"

#include <gtest/gtest.h>

#include <string>

namespace conclave::daemon {
namespace {

constexpr std::uint64_t noon = 1'800'000'000;

MetricsSample of_follower(std::uint64_t time, std::uint64_t writes, std::uint64_t term = 2) {
  return {.time = time, .span_ms = 10'000, .writes = writes, .leader_term = term};
}

MetricsSample of_leader(std::uint64_t time, std::uint64_t writes, std::uint64_t term = 2) {
  MetricsSample sample = of_follower(time, writes, term);
  sample.is_leader = true;
  return sample;
}

api::MetricsPoint point_of(const std::vector<MetricsSample>& samples) {
  RecentSamples recent;
  std::string node = "a";
  for (const MetricsSample& sample : samples) {
    recent.add({{node, {sample}}}, noon);
    ++node[0];
  }
  return recent.points(noon).at(0);
}

std::vector<std::uint64_t> leader_changes_in(const std::vector<MetricsSample>& samples) {
  RecentSamples recent;
  recent.add({{"a", samples}}, noon + 100);
  std::vector<std::uint64_t> changes;
  for (const auto& point : recent.points(noon + 100)) changes.push_back(point.leader_changes);
  return changes;
}

TEST(RecentSamples, WatchersAreSummedButWritesAndChecksAreTheLeaders) {
  MetricsSample follower = of_follower(noon, 40);
  MetricsSample leader = of_leader(noon, 55);
  follower.blocking_queries = 3;
  follower.checks_critical = 9;
  leader.blocking_queries = 4;
  leader.checks_critical = 2;
  const api::MetricsPoint point = point_of({follower, leader, follower});
  EXPECT_EQ(point.servers, 3U);
  EXPECT_EQ(point.blocking_queries, 10U);
  EXPECT_EQ(point.writes_per_second, 5.5);
  EXPECT_EQ(point.checks_critical, 2U);
  EXPECT_EQ(point.leader, "b");
  EXPECT_FALSE(point.latency_p50_ms);
}

TEST(RecentSamples, ServersThatCatchUpOrAreCutOffDoNotDistortTheWrites) {
  const api::MetricsPoint point = point_of({of_follower(noon, 90'000), of_follower(noon, 50),
                                            of_follower(noon, 0, 0), of_leader(noon, 0, 1)});
  EXPECT_EQ(point.writes_per_second, 5);
  EXPECT_TRUE(point.has_leader);
  EXPECT_EQ(point.leader, "");
  EXPECT_FALSE(point_of({of_follower(noon, 0, 0)}).has_leader);
}

TEST(RecentSamples, TheRateAllowsForAPause) {
  MetricsSample paused = of_leader(noon, 600);
  paused.span_ms = 60'000;
  EXPECT_EQ(point_of({paused}).writes_per_second, 10);
  paused.span_ms = 0;
  EXPECT_EQ(point_of({paused}).writes_per_second, 0);
}

TEST(RecentSamples, TheSlowerOfTwoLeadersGivesTheLatency) {
  MetricsSample former = of_follower(noon, 1);
  MetricsSample present = of_leader(noon, 1);
  former.latency_p99_us = 80'000;
  present.latency_p99_us = 1500;
  EXPECT_EQ(point_of({former, present}).latency_p99_ms, 80);
}

TEST(RecentSamples, EachLeaderChangeCountsOnce) {
  using Counts = std::vector<std::uint64_t>;
  MetricsSample winner = of_leader(noon + 10, 0, 5);
  winner.elections_won = 2;
  EXPECT_EQ(leader_changes_in({of_follower(noon, 0), winner, of_leader(noon + 20, 0, 5)}),
            (Counts{0, 2, 0}));
  // The winner's sample is lost, and the election took more than an interval.
  EXPECT_EQ(leader_changes_in(
                {of_follower(noon, 0), of_follower(noon + 10, 0, 0), of_follower(noon + 20, 0, 7)}),
            (Counts{0, 0, 1}));
  // The winner lost its leadership before it took the sample.
  MetricsSample brief = of_follower(noon + 10, 0, 0);
  brief.elections_won = 1;
  EXPECT_EQ(leader_changes_in({of_follower(noon, 0), brief, of_follower(noon + 20, 0, 3)}),
            (Counts{0, 1, 0}));
}

TEST(RecentSamples, OnlyAnHourIsKeptAndGapsStayGaps) {
  RecentSamples recent;
  const std::uint64_t end = noon + 3 * sample_retention_s;
  for (std::uint64_t time = noon; time <= end; time += sample_interval_s) {
    if (time != end - 50) recent.add({{"a", {of_leader(time, 1)}}}, time);
  }
  EXPECT_LE(recent.after(0).at(0).samples.size(), 362U);
  const auto points = recent.points(end);
  EXPECT_EQ(points.size(), 359U);
  EXPECT_EQ(points.front().unix_time, end - 3590);
  EXPECT_EQ(recent.points(end - 10).back().unix_time, end - 10);
  EXPECT_EQ(recent.after(end - 20).at(0).samples.size(), 2U);
}

TEST(RecentSamples, PeersCannotMakeItGrow) {
  RecentSamples recent;
  recent.add({{"a", {of_leader(noon + 1, 1), of_leader(noon + 70, 1), of_leader(10, 1)}}}, noon);
  EXPECT_TRUE(recent.after(0).empty());
  for (int n = 0; n < 100; ++n) recent.add({{std::to_string(n), {of_leader(noon, 1)}}}, noon);
  EXPECT_EQ(recent.after(0).size(), RecentSamples::servers_max);
  recent.add({{"later", {of_leader(noon + 7200, 1)}}}, noon + 7200);
  EXPECT_EQ(recent.after(0).size(), 1U);
  recent.add({}, noon);  // The clock was set back.
  EXPECT_TRUE(recent.after(0).empty());
}

}  // namespace
}  // namespace conclave::daemon
