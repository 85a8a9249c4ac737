#include "base/jobs/runner.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/base_jobs/rig.h"

namespace conclave {
namespace {

using namespace std::chrono_literals;
using Times = std::vector<Nanos>;

class Runner : public testing::Test, public JobRig {
 protected:
  /// Starts a job whose runs take `length` and return `result`.
  Job& start(JobSpec spec) {
    spec.name = "test";
    spec.run = [this](JobRun run) { return work(run); };
    jobs.start();
    return jobs.add(std::move(spec));
  }
  Task<JobResult> work(JobRun run) {
    runs.push_back(now);
    if (length > 0s) co_await jobs.sleep(length);
    cancelled += run.is_cancelled() ? 1 : 0;
    co_return result;
  }
  void add_traced(const std::string& name, JobScope scope) {
    jobs.add({.name = name,
              .scope = scope,
              .begin = [=, this] { trace += "+" + name; },
              .end = [=, this] { trace += "-" + name; },
              .run =
                  [=, this] {
                    trace += name;
                    return JobResult();
                  }});
  }
  double gauge(const std::string& name) {
    return metrics.gauge_value("conclave.background." + name, {"name", "test"});
  }

  Nanos length{};
  JobResult result;
  Times runs;
  int cancelled = 0;
  std::string trace;
};

TEST_F(Runner, a_job_runs_after_its_delay_and_then_a_period_after_each_run) {
  length = 1s;
  start({.delay = 2s, .period = 3s});
  pass(10s);
  EXPECT_EQ(runs, (Times{2s, 6s, 10s}));
}

TEST_F(Runner, a_returned_time_replaces_the_period_and_the_backoff) {
  result = Nanos(3s);
  start({.period = 1s});
  pass(1s);
  result = JobResult(refuse("no"), 4s);
  pass(3s);
  result = when_woken;
  pass(20s);
  EXPECT_EQ(runs, (Times{0s, 3s, 7s}));
}

TEST_F(Runner, the_earliest_wake_up_counts_and_none_runs_the_job_within_the_call) {
  Job& job = start({.delay = when_woken});
  for (const Nanos delay : {3s, 2s, 4s}) job.wake(delay);
  pass(10s);
  job.wake();
  EXPECT_EQ(runs, Times{2s});
  pass(0s);
  EXPECT_EQ(runs, (Times{2s, 10s}));
}

TEST_F(Runner, wake_ups_during_a_run_cause_one_more_run) {
  length = 2s;
  Job& job = start({});
  pass(1s);
  job.wake();
  job.wake();
  pass(10s);
  EXPECT_EQ(runs, (Times{0s, 2s}));
}

TEST_F(Runner, errors_double_the_wait_up_to_the_limit_and_a_success_resets_it) {
  result = refuse("no");
  start({.period = 10s, .backoff_max = 3s});
  pass(6s);
  result = {};
  pass(3s);
  result = refuse("no");
  pass(11s);
  EXPECT_EQ(runs, (Times{0s, 1s, 3s, 6s, 9s, 19s, 20s}));
}

TEST_F(Runner, status_and_metrics_keep_the_last_error_after_a_success) {
  result = refuse("no");
  start({.period = 10s});
  pass(3s);
  EXPECT_EQ(jobs.statuses().at(0).consecutive_failures, 3u);
  EXPECT_EQ(gauge("failing_seconds"), 3);
  EXPECT_EQ(gauge("last_success_seconds"), 0);
  result = {};
  pass(4s);
  const JobStatus status = jobs.statuses().at(0);
  EXPECT_EQ(status.last_error, refuse("no").error());
  EXPECT_EQ(status.consecutive_failures, 0u);
  EXPECT_EQ(gauge("failing_seconds"), 0);
  EXPECT_EQ(gauge("last_error_seconds"), 1003);
  EXPECT_EQ(gauge("last_success_seconds"), 1007);
  EXPECT_TRUE(metrics.prometheus_text().contains(R"(conclave_background_failures{name="test"} 3)"));
}

TEST_F(Runner, a_repeated_error_is_logged_once_a_minute) {
  result = refuse("the disk is full");
  start({.log_as = "store"});
  testing::internal::CaptureStderr();
  pass(90s);
  const std::string log = testing::internal::GetCapturedStderr();
  EXPECT_EQ(std::ranges::count(log, '\n'), 2) << log;
  EXPECT_TRUE(log.contains("store: the disk is full"));
  EXPECT_TRUE(log.contains("Background job test keeps failing: the disk is full"));
}

TEST_F(Runner, jobs_begin_in_order_and_end_in_reverse_order) {
  add_traced("a", JobScope::term);
  add_traced("b", JobScope::process);
  add_traced("c", JobScope::term);
  jobs.start();
  jobs.set_leading(true);
  pass(0s);
  EXPECT_EQ(std::exchange(trace, ""), "+b+a+cabc");
  jobs.restart_term();
  EXPECT_EQ(std::exchange(trace, ""), "-c-a+a+c");
  jobs.stop();
  jobs.start();
  jobs.set_leading(true);
  add_traced("d", JobScope::process);
  pass(1s);
  EXPECT_EQ(trace, "-c-b-a");
}

TEST_F(Runner, a_new_term_waits_for_the_cancelled_run_and_ignores_its_error) {
  length = 2s;
  result = refuse("no");
  const Job& job = start({.scope = JobScope::term});
  jobs.set_leading(true);
  pass(1s);
  jobs.set_leading(false);
  jobs.set_leading(true);
  pass(2s);
  EXPECT_EQ(runs, (Times{0s, 2s}));
  EXPECT_EQ(cancelled, 1);
  EXPECT_EQ(job.status().failures, 0u);
}

TEST_F(Runner, a_stop_cancels_a_sleeping_run_at_once) {
  length = 1h;
  const Job& job = start({});
  pass(1s);
  jobs.stop();
  pass(0s);
  EXPECT_EQ(cancelled, 1);
  EXPECT_FALSE(job.status().is_running);
}

TEST_F(Runner, a_run_may_add_jobs_and_stop_the_runner) {
  jobs.add({.name = "first", .run = [this] {
              add_traced("b", JobScope::process);
              jobs.stop();
              return JobResult();
            }});
  add_traced("a", JobScope::process);
  jobs.start();
  pass(1s);
  EXPECT_EQ(trace, "+a+b-b-a");
}

TEST_F(Runner, the_system_timer_is_moved_up_by_a_wake_up_and_never_fires_early) {
  JobRunner real(loop, system_clock(), metrics);
  Job& job = real.add({.name = "real", .delay = 1h, .period = 1ms, .run = [this] {
                         runs.push_back(system_clock().boot_now());
                         return JobResult();
                       }});
  real.start();
  runs.push_back(system_clock().boot_now());
  job.wake(1ms);
  while (runs.size() < 4) ASSERT_EQ(loop.context().run_one_for(60s), 1u);
  for (std::size_t n = 1; n < runs.size(); ++n) EXPECT_GE(runs[n] - runs[n - 1], 1ms);
}

}  // namespace
}  // namespace conclave
