// Seeded sequences of starts, terms, restores, wake-ups, failures and stops, against a model.

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "base/core/rng.h"
#include "tests/unit/base_jobs/rig.h"

namespace conclave {
namespace {

using namespace std::chrono_literals;

class Sequence : private JobRig {
 public:
  explicit Sequence(std::uint64_t seed) : rng_(seed) {
    add_job();
    for (int n = 0; n < 100 && !testing::Test::HasFailure(); ++n) step();
    jobs.stop();
    pass(0s);
    for (const Model& model : models_) EXPECT_FALSE(model.is_active || model.is_running);
  }

  std::vector<std::pair<Nanos, std::string>> runs;
  int cancelled_runs = 0;

 private:
  struct Model {
    Job* job = nullptr;
    bool is_of_term = false;
    Nanos period{};
    bool is_stopped = false;
    bool is_active = false;
    bool is_running = false;
    int ends = 0;
    Nanos due_at{};
    std::uint64_t failures = 0;
    unsigned streak = 0;
  };

  Nanos some_time() { return 100ms * static_cast<int>(rng_.between(1, 15)); }

  void add_job() {
    Model& model = models_.emplace_back(nullptr, rng_.chance(1, 2), some_time());
    const auto begin = [this, &model] {
      EXPECT_FALSE(std::exchange(model.is_active, true));
      model.due_at = now;
    };
    const auto end = [&model] {
      EXPECT_TRUE(std::exchange(model.is_active, false));
      ++model.ends;
      model.streak = 0;
    };
    model.job = &jobs.add({.name = std::to_string(models_.size()),
                           .scope = model.is_of_term ? JobScope::term : JobScope::process,
                           .period = model.period,
                           .begin = begin,
                           .end = end,
                           .run = [this, &model](JobRun run) { return work(&model, run); }});
  }

  Task<JobResult> work(Model* model, JobRun run) {
    EXPECT_TRUE(model->is_active);
    EXPECT_FALSE(std::exchange(model->is_running, true)) << "runs overlap";
    EXPECT_GE(now, std::exchange(model->due_at, when_woken)) << "a run is early";
    runs.emplace_back(now, model->job->status().name);
    const int ends = model->ends;
    if (rng_.chance(1, 2)) co_await jobs.sleep(some_time());
    model->is_running = false;
    EXPECT_EQ(run.is_cancelled(), model->ends != ends);
    const bool fails = rng_.chance(1, 2);
    if (run.is_cancelled()) {
      ++cancelled_runs;
    } else {
      const Nanos backoff =
          std::min<Nanos>(std::min<Nanos>(model->period, 1s) * (1 << model->streak), 5s);
      model->due_at = std::min(model->due_at, now + (fails ? backoff : model->period));
      model->streak = fails ? model->streak + 1 : 0;
      model->failures += fails ? 1 : 0;
    }
    co_return fails ? refuse("injected") : JobResult();
  }

  void restore() {
    const std::deque<Model> before = models_;
    jobs.restart_term();
    for (std::size_t n = 0; n < before.size(); ++n)
      EXPECT_EQ(models_[n].ends - before[n].ends,
                before[n].is_active && before[n].is_of_term ? 1 : 0);
  }

  void step() {
    Model& one = models_[rng_.below(models_.size())];
    const std::uint64_t choice = rng_.below(200);
    if (choice < 1) {
      is_stopped_ = true;
      jobs.stop();
    } else if (choice < 3) {
      one.is_stopped = true;
      one.job->stop();
    } else if (choice < 15) {
      add_job();
    } else if (choice < 35) {
      is_started_ = true;
      jobs.start();
    } else if (choice < 65) {
      is_leading_ = rng_.chance(2, 3);
      jobs.set_leading(is_leading_);
    } else if (choice < 80) {
      restore();
    } else if (choice < 90) {
      jobs.run_due();  // The launched tasks stay in the loop's queue, and the next step overtakes
                       // them.
      one.job->restart();
    } else if (choice < 120) {
      pass(0s);
      one.due_at = now;
      one.job->wake();
    } else {
      pass(some_time());
      for (const Model& model : models_)
        EXPECT_TRUE(!model.is_active || model.is_running || model.due_at > now) << "a run is late";
    }
    for (const Model& model : models_) check(model);
  }

  void check(const Model& model) const {
    EXPECT_EQ(model.is_active, is_started_ && !is_stopped_ && !model.is_stopped &&
                                   (is_leading_ || !model.is_of_term));
    EXPECT_EQ(model.job->status().is_active, model.is_active);
    EXPECT_EQ(model.job->status().failures, model.failures);
    EXPECT_EQ(model.job->status().consecutive_failures, model.streak);
  }

  Rng rng_;
  std::deque<Model> models_;
  bool is_started_ = false;
  bool is_leading_ = false;
  bool is_stopped_ = false;
};

TEST(RunnerSequences, every_run_is_in_its_scope_on_time_and_alone) {
  int cancelled_runs = 0;
  for (std::uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    cancelled_runs += Sequence(seed).cancelled_runs;
  }
  EXPECT_GT(cancelled_runs, 500);
}

TEST(RunnerSequences, the_same_seed_gives_the_same_runs) {
  EXPECT_EQ(Sequence(7).runs, Sequence(7).runs);
  EXPECT_NE(Sequence(7).runs, Sequence(8).runs);
}

}  // namespace
}  // namespace conclave
