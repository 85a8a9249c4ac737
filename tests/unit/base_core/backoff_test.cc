#include "base/core/backoff.h"

#include <gtest/gtest.h>

#include <utility>

namespace conclave::backoff_test {
namespace {

using namespace std::chrono_literals;

TEST(Backoff, the_delay_doubles_until_it_reaches_the_maximum) {
  constexpr Backoff backoff{200ms, 1s};
  Nanos previous{};
  std::uint64_t failures = 0;
  for (const Nanos expected : {200ms, 400ms, 800ms, 1000ms, 1000ms}) {
    EXPECT_EQ(backoff.delay(++failures), expected);
    previous = backoff.after(previous);
    EXPECT_EQ(previous, expected);
  }
}

TEST(Backoff, no_delay_exceeds_the_maximum_or_overflows) {
  const std::pair<Nanos, Nanos> cases[] = {
      {Backoff{2s}.delay(5), 2s},
      {Backoff{2s, 1s}.delay(1), 1s},
      {Backoff{2s, 1s}.after({}), 1s},
      {Backoff{0s, 1s}.delay(9), 0s},
      {Backoff{1s, 1min}.delay(0), 1s},
      {Backoff{1s, 1min}.delay(UINT64_MAX), 1min},
      {Backoff{1s, Nanos::max()}.delay(64), Nanos::max()},
      {Backoff{1s, Nanos::max()}.after(Nanos::max()), Nanos::max()},
  };
  for (const auto& [delay, expected] : cases) EXPECT_EQ(delay, expected);
}

}  // namespace
}  // namespace conclave::backoff_test
