#include "cli/commands/polling.h"

#include <gtest/gtest.h>

namespace conclave::cli {
namespace {

TEST(Polling, returns_the_first_result_that_needs_no_repeat) {
  int attempts = 0;
  EXPECT_EQ(poll_while({}, [&] { return ++attempts; }, [](int n) { return n < 3; }), 3);
}

TEST(Polling, announces_no_repeat_after_the_last_attempt) {
  int attempts = 0;
  int announced = 0;
  const auto repeats = [&](int) { return ++announced > 0; };
  EXPECT_EQ(poll_while({.attempts_max = 4}, [&] { return ++attempts; }, repeats), 4);
  EXPECT_EQ(announced, 3);
}

TEST(Polling, a_timeout_that_has_passed_allows_one_attempt) {
  for (const Nanos timeout : {Nanos{}, Nanos::min()}) {
    int attempts = 0;
    const Polling polling{.pause = std::chrono::hours(1), .timeout = timeout};
    EXPECT_EQ(poll_while(polling, [&] { return ++attempts; }, [](int) { return true; }), 1);
  }
}

}  // namespace
}  // namespace conclave::cli
