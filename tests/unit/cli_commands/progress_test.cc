#include "cli/commands/progress.h"

#include <gtest/gtest.h>

namespace conclave::cli {
namespace {

using std::chrono::seconds;

constexpr std::uint64_t mib = 1 << 20;

TEST(ProgressLine, shows_size_rate_and_time) {
  EXPECT_EQ(
      progress_line(
          "Saving",
          {.done = 100 * mib, .total = 400 * mib, .elapsed = seconds(30), .moving = seconds(10)}),
      "Saving: 100.0 of 400.0 MiB, 10.0 MiB/s, 31s left");
  EXPECT_EQ(
      progress_line("Saving", {.done = 100 * mib, .elapsed = seconds(9), .moving = seconds(5)}),
      "Saving: 100.0 MiB, 20.0 MiB/s");
}

TEST(ProgressLine, shows_activity_while_no_bytes_are_transferred) {
  EXPECT_EQ(progress_line("Saving", {.elapsed = seconds(7)}),
            "Saving: 0.0 MiB, waiting for the servers, 7s");
  EXPECT_EQ(
      progress_line("Restoring",
                    {.done = mib, .total = mib, .elapsed = seconds(61), .moving = seconds(60)}),
      "Restoring: 1.0 of 1.0 MiB, waiting for the servers, 1m1s");
}

}  // namespace
}  // namespace conclave::cli
