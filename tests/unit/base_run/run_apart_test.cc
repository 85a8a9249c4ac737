#include "base/run/run_apart.h"

#include <gtest/gtest.h>

#include <memory>
#include <semaphore>

namespace conclave {
namespace {

Task<void> keep(Loop* loop, std::function<int()> work, std::shared_ptr<int> result) {
  *result = co_await run_apart(*loop, std::move(work));
  loop->stop();
}

TEST(RunApart, does_not_block_the_loop) {
  Loop loop("test");
  std::binary_semaphore others_ran(0);
  const auto result = std::make_shared<int>(0);
  loop.spawn("work", keep(
                         &loop,
                         [&] {
                           others_ran.acquire();
                           return 7;
                         },
                         result));
  loop.post([&] { others_ran.release(); });
  loop.run();
  EXPECT_EQ(*result, 7);
}

TEST(RunApart, loop_shutdown_waits_for_it) {
  std::binary_semaphore may_end(0);
  bool ended = false;
  const auto result = std::make_shared<int>(0);
  {
    Loop loop("test");
    loop.spawn("work", keep(
                           &loop,
                           [&] {
                             may_end.acquire();
                             ended = true;
                             return 7;
                           },
                           result));
    loop.run_ready();
    may_end.release();
  }
  EXPECT_TRUE(ended);
  EXPECT_EQ(*result, 0);
}

}  // namespace
}  // namespace conclave
