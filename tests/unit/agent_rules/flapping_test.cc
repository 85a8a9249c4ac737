#include "agent/rules/flapping.h"

#include <gtest/gtest.h>

namespace conclave::agent {
namespace {

using namespace std::chrono_literals;
using Line = Flapping::Line;

TEST(Flapping, each_change_of_a_stable_check_is_logged) {
  Flapping flapping;
  for (Nanos now = 1h; now < 3h; now += 3min) {
    EXPECT_EQ(flapping.note("c", now).line, Line::change) << now;
  }
}

TEST(Flapping, flapping_check_logs_one_summary_per_ten_minutes) {
  Flapping flapping;
  std::vector<std::uint64_t> said;
  int changes_said = 0;
  for (Nanos now = 1h; now < 2h; now += 10s) {
    const Flapping::Verdict verdict = flapping.note("c", now);
    changes_said += verdict.line == Line::change ? 1 : 0;
    if (verdict.line == Line::count) said.push_back(verdict.changes);
  }
  EXPECT_EQ(changes_said, 5);
  EXPECT_EQ(said, (std::vector<std::uint64_t>{6, 60, 60, 60, 60, 60}));
}

TEST(Flapping, check_is_logged_again_after_a_long_stable_period) {
  Flapping flapping;
  for (int i = 0; i < 60; ++i) flapping.note("c", 1h + i * 10s);
  EXPECT_EQ(flapping.note("c", 2h).line, Line::change);
}

TEST(Flapping, checks_are_tracked_independently) {
  Flapping flapping;
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(flapping.note("c" + std::to_string(i), 1h).line, Line::change);
  }
}

}  // namespace
}  // namespace conclave::agent
