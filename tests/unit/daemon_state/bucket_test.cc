// Locks that act as token buckets.

#include "daemon/core/tables/locks.h"
#include "tests/unit/daemon_state/consistency.h"
#include "tests/unit/daemon_state/machine.h"

namespace conclave::daemon {
namespace {

class Buckets : public Machine {
 protected:
  Buckets() {
    node("n");
    session("here", "n");
  }

  bool holds(std::uint64_t fence) { return find_holder(rows, "b", fence).has_value(); }
  Outcome draw(std::uint64_t size, std::uint64_t refill_us, std::string waits_by = "") {
    return run(TakeLock{
        .locks = {"b"}, .limit = size, .waits_by = std::move(waits_by), .refill_us = refill_us});
  }
  void pass(std::uint64_t ms) {
    now_ms += ms;
    finish(run(EndOverdue{}));
  }
  /// Takes all available tokens.
  int drain(std::uint64_t size, std::uint64_t refill_us) {
    int count = 0;
    while (draw(size, refill_us).done) ++count;
    return count;
  }
};

TEST_F(Buckets, tokens_refill_one_by_one_up_to_the_capacity) {
  EXPECT_EQ(drain(5, 100'000), 5);
  for (const auto& [ms, places] : {std::pair{99u, 0}, {1u, 1}, {250u, 2}, {50u, 1}, {60'000u, 5}}) {
    pass(ms);
    EXPECT_EQ(drain(5, 100'000), places) << ms;
  }
  pass(500);
  EXPECT_FALSE(find_lock(rows, "b"));
  expect_consistent(rows);
}

TEST_F(Buckets, the_rate_is_not_rounded_to_milliseconds) {
  drain(20, 400);
  int count = 0;
  for (int i = 0; i < 100; ++i) {
    pass(1);
    count += drain(20, 400);
  }
  EXPECT_EQ(count, 250);
}

TEST_F(Buckets, waiter_gets_the_next_token) {
  drain(2, 100'000);
  const std::uint64_t first = draw(2, 100'000, "here").fence;
  const std::uint64_t second = draw(2, 100'000, "here").fence;
  pass(100);
  EXPECT_TRUE(holds(first) && !holds(second));
  pass(100);
  EXPECT_TRUE(holds(second));
  pass(200);
  EXPECT_FALSE(find_lock(rows, "b"));
  expect_consistent(rows);
}

TEST_F(Buckets, returned_token_is_not_charged) {
  draw(2, 100'000);
  for (int i = 0; i < 10; ++i) {
    EXPECT_TRUE(run(ReleaseLock{.lock = "b", .fence = draw(2, 100'000).fence}).done);
  }
  EXPECT_EQ(drain(2, 100'000), 1);
  pass(200);
  EXPECT_EQ(drain(2, 100'000), 2);
}

}  // namespace
}  // namespace conclave::daemon
