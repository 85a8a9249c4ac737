#include "api/query/blocking_query.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace conclave::api::blocking_query_test {
namespace {

using namespace std::chrono_literals;

struct Step {
  QueryOutcome outcome;
  std::uint64_t index;
  Nanos pause;
};

TEST(BlockingQuery, the_next_index_and_the_pause_follow_the_policy) {
  const std::pair<QueryPolicy, std::vector<Step>> cases[] = {
      {{.pause = 10ms, .retry = {50ms, 150ms}},
       {{QueryOutcome::result(5), 5, 10ms},
        {QueryOutcome::result(9, 3ms), 9, 13ms},
        {QueryOutcome::result(4), 4, 10ms},
        {QueryOutcome::interrupted(), 0, 0ms},
        {QueryOutcome::result(4), 4, 10ms},
        {QueryOutcome::failure(), 0, 50ms},
        {QueryOutcome::interrupted(), 0, 0ms},
        {QueryOutcome::failure(), 0, 100ms},
        {QueryOutcome::failure(), 0, 150ms},
        {QueryOutcome::result(4), 4, 10ms},
        {QueryOutcome::failure(), 0, 50ms}}},
      {{.retry = {1s}, .restarts_after_failure = false},
       {{QueryOutcome::result(5), 5, 0s},
        {QueryOutcome::interrupted(), 5, 0s},
        {QueryOutcome::failure(999'999'999), 5, 2s - 1ns},
        {QueryOutcome::failure(1'000'000'007), 5, 1s + 7ns}}},
      {{.retry = {0s}, .restarts_after_lower_index = true},
       {{QueryOutcome::result(5), 5, 0s},
        {QueryOutcome::result(5), 5, 0s},
        {QueryOutcome::result(4), 0, 0s},
        {QueryOutcome::result(4), 4, 0s},
        {QueryOutcome::failure(7), 0, 0s}}},
  };
  for (const auto& [policy, steps] : cases) {
    BlockingQuery query{policy};
    for (const Step& step : steps) {
      SCOPED_TRACE(&step - steps.data());
      EXPECT_EQ(query.advance(step.outcome), step.pause);
      EXPECT_EQ(query.index, step.index);
    }
  }
}

}  // namespace
}  // namespace conclave::api::blocking_query_test
