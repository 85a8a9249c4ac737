#include "base/run/stall_meter.h"

#include <gtest/gtest.h>

#include "tests/unit/base_run/set_clock.h"

namespace conclave::stall_meter_test {

using namespace std::chrono_literals;

TEST(StallMeter, leaves_out_the_time_in_which_the_loop_stood_still) {
  SetClock clock;
  Metrics metrics;
  Loop loop("test");
  StallMeter& meter = StallMeter::of(loop);
  EXPECT_EQ(meter.without_stalls(clock.now), clock.now);
  meter.start(clock, metrics);
  const Nanos began = clock.now;
  for (int i = 0; i < 10; ++i) {
    clock.now += StallMeter::period;
    EXPECT_EQ(meter.without_stalls(clock.now), clock.now);
  }
  // No timer has run since the stall.
  clock.now += 30s;
  const Nanos after = began + 10 * StallMeter::period + StallMeter::silence_max;
  EXPECT_EQ(meter.without_stalls(clock.now), after);
  EXPECT_EQ(meter.without_stalls(clock.now - 1ms), after);
  EXPECT_EQ(meter.without_stalls(clock.now + 1ms), after + 1ms);
}

}  // namespace conclave::stall_meter_test
