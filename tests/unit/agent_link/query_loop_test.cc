#include "agent/link/query_loop.h"

#include <gtest/gtest.h>

#include <vector>

namespace conclave::agent::query_loop_test {
namespace {

using namespace std::chrono_literals;
using Step = std::optional<api::QueryOutcome>;

Task<Step> finish_with(Step step) { co_return step; }

TEST(QueryLoop, a_cancelled_timer_ends_the_pause_and_a_step_ends_the_loop) {
  Loop loop("test");
  Timer timer(loop.executor());
  api::BlockingQuery query{{.retry = {1h}}};
  const Step steps[] = {api::QueryOutcome::result(7), api::QueryOutcome::failure(), std::nullopt};
  std::vector<std::uint64_t> sent;
  const auto step = [&] {
    sent.push_back(query.index);
    return finish_with(steps[sent.size() - 1]);
  };
  loop.spawn("query", run_query_loop(&query, &timer, step));
  loop.run_ready();
  EXPECT_EQ(sent, (std::vector<std::uint64_t>{0, 7}));
  timer.cancel();
  loop.run_ready();
  EXPECT_EQ(sent, (std::vector<std::uint64_t>{0, 7, 0}));
}

}  // namespace
}  // namespace conclave::agent::query_loop_test
