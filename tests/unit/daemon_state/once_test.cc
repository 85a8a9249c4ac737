// Calendar periods and steps of the clock, by the rules in daemon/core/state/locks/once.h.

#include "daemon/core/tables/once.h"

#include "tests/unit/daemon_state/machine.h"

namespace conclave::daemon::once_test {
namespace {

constexpr std::uint64_t hour = 3'600'000;
constexpr std::uint64_t day = 24 * hour;
constexpr std::uint64_t february = 1000 * day;
constexpr std::uint64_t march = february + 28 * day;
constexpr std::uint64_t april = march + 31 * day;
constexpr std::uint64_t may = april + 30 * day;

class MonthlyJob : public Machine {
 protected:
  /// Returns false if the period already has a run.
  bool perform(std::uint64_t start, std::uint64_t end, std::uint64_t next_end,
               std::uint64_t exit_code = 0, bool retries = false) {
    const Outcome begun = run(BeginRun{.job = "job",
                                       .per_ms = 730 * hour,
                                       .period_ms = start,
                                       .host = "h",
                                       .ttl_ms = 1000,
                                       .retries = retries,
                                       .unit = "month",
                                       .zone = "Europe/Berlin",
                                       .end_ms = end,
                                       .next_end_ms = next_end});
    return begun.done && run(EndRun{"job", begun.fence, exit_code}).done;
  }
  std::uint64_t missed(std::uint64_t at) { return find_once_job(rows, "job")->missed(at); }
};

TEST_F(MonthlyJob, a_month_is_missed_exactly_when_it_ends) {
  ASSERT_TRUE(perform(february, march, april, 1));
  EXPECT_EQ(missed(march - 1), 0u);
  EXPECT_EQ(missed(march), 1u);
  ASSERT_TRUE(perform(february, march, april, 0, true));
  EXPECT_EQ(missed(april - 1), 0u);
  EXPECT_EQ(missed(april), 1u);
  EXPECT_EQ(missed(may + day), 2u);
}

TEST_F(MonthlyJob, different_time_zone_data_does_not_run_a_month_twice) {
  ASSERT_TRUE(perform(february, march, april));
  EXPECT_FALSE(perform(february + hour, march + hour, april + hour));
  EXPECT_FALSE(perform(february - hour, march - hour, april - hour));
  EXPECT_TRUE(perform(march - hour, april - hour, may - hour, 1));
  EXPECT_FALSE(perform(february, march, april, 0, true)) << "a retry of an earlier month";
  EXPECT_TRUE(perform(march, april, may, 0, true));
}

constexpr std::uint64_t minute = 60'000;

class SteppedJob : public Machine {
 protected:
  SteppedJob() { now_ms = 1; }

  /// A timer fires while all clocks show `wall_ms`. Returns whether the job runs.
  bool fire(std::uint64_t wall_ms, std::uint64_t per_ms) {
    const Outcome begun =
        apply({.body = BeginRun{.job = "job",
                                .per_ms = per_ms,
                                .period_ms = wall_ms / per_ms * per_ms,
                                .host = "h",
                                .ttl_ms = 1000}},
              {.cluster_time_ms = now_ms, .wall_time = std::chrono::milliseconds(wall_ms)}, rows,
              changes);
    return begun.done && run(EndRun{"job", begun.fence, 0}).done;
  }
};

TEST_F(SteppedJob, runs_once_in_each_period_after_a_step_and_its_correction) {
  run(SetFeatureLevel{release_0_6_level});
  for (const std::uint64_t per : {minute, hour, day}) {
    for (const std::uint64_t wrong : {march + 15 * per, march - 15 * per, may, february}) {
      SCOPED_TRACE(testing::Message() << per << " " << wrong);
      run(ForgetRuns{"job"});
      ASSERT_TRUE(fire(march, per));
      EXPECT_TRUE(fire(wrong, per));
      EXPECT_FALSE(fire(march, per));
      for (std::uint64_t n = 1; n < (per == minute ? 4u : 30u); ++n) {
        now_ms += per;
        EXPECT_TRUE(fire(march + n * per, per)) << n;
        EXPECT_FALSE(fire(march + n * per, per)) << n;
        EXPECT_EQ(find_once_job(rows, "job")->missed(march + (n + 2) * per), 1u);
      }
    }
  }
}

TEST_F(SteppedJob, a_small_step_back_repeats_no_period_even_beyond_the_recorded_runs) {
  run(SetFeatureLevel{release_0_6_level});
  for (const bool is_new : {true, false}) {
    for (std::uint64_t at = march; at < march + 9 * minute; at += 10'000, now_ms += 10'000)
      ASSERT_EQ(fire(at, 10'000), is_new);
  }
  EXPECT_TRUE(fire(march + 9 * minute, 10'000));
}

TEST_F(SteppedJob, a_late_host_does_not_run_yesterday_after_today) {
  run(SetFeatureLevel{release_0_6_level});
  ASSERT_TRUE(fire(march, day));
  EXPECT_FALSE(fire(march - minute, day));
}

TEST_F(SteppedJob, a_log_from_before_level_11_replays_unchanged) {
  run(SetFeatureLevel{job_owner_level});
  ASSERT_TRUE(fire(may, day));
  EXPECT_FALSE(fire(march, day));
  EXPECT_EQ(find_once_job(rows, "job")->runs.back().began_ms, 0u);
  run(SetFeatureLevel{release_0_6_level});
  EXPECT_TRUE(fire(march, day));
}

using JobNames = Machine;

TEST_F(JobNames, that_one_client_has_used_up_leave_room_for_another) {
  const auto create = [this](const std::string& job, const char* client) {
    return run(BeginRun{.job = job, .per_ms = day, .host = "h", .ttl_ms = day, .client = client})
        .done;
  };
  for (std::size_t i = 0; i < once_jobs_max; ++i) ASSERT_TRUE(create(std::to_string(i), "leak"));
  EXPECT_FALSE(create("more", "leak"));
  EXPECT_FALSE(create("more", "")) << "a log from before level 10 must replay unchanged";
  EXPECT_TRUE(create("more", "other"));
}

TEST(OnceLevel, only_calendar_periods_and_labels_need_level_9) {
  EXPECT_EQ(feature_level_of(CommandBody(BeginRun{.job = "a"})), release_0_3_level);
  EXPECT_EQ(feature_level_of(CommandBody(BeginRun{.unit = "day"})), calendar_jobs_level);
  EXPECT_EQ(feature_level_of(CommandBody(BeginRun{.label = "a"})), calendar_jobs_level);
}

}  // namespace
}  // namespace conclave::daemon::once_test
