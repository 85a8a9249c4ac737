#include "base/run/blocking/detached_call.h"

#include <gtest/gtest.h>

#include <chrono>
#include <latch>
#include <memory>
#include <thread>

namespace conclave::detached_call_test {

using namespace std::chrono_literals;

class DetachedCalls : public testing::Test {
 protected:
  static Task<void> keep(Loop* loop, Task<Result<int>> task, Result<int>* result) {
    *result = co_await std::move(task);
    loop->stop();
  }
  /// The loop is destroyed before an abandoned thread ends.
  static Result<int> run(DetachedCall call, std::function<Result<int>()> work) {
    Loop loop("test");
    Result<int> result;
    loop.spawn("call", keep(&loop, run_detached(&loop, std::move(call), std::move(work)), &result));
    loop.run();
    return result;
  }
  static Result<int> try_subject(const std::string& subject) {
    return run({subject, 1min}, [] { return 7; });
  }
  static void await_recovery(const std::string& subject) {
    while (!try_subject(subject)) std::this_thread::yield();
  }

  const std::shared_ptr<std::latch> recovery = std::make_shared<std::latch>(1);
  const std::function<Result<int>()> hang = [latch = recovery] {
    latch->wait();
    return 0;
  };
};

TEST_F(DetachedCalls, a_hung_subject_is_refused_until_it_recovers_and_others_work) {
  EXPECT_EQ(run({"the mount", 1ms}, hang).error().message, "the mount does not answer");
  EXPECT_EQ(try_subject("the mount").error().message, "the mount does not answer");
  EXPECT_EQ(try_subject("another mount"), 7);
  EXPECT_TRUE(has_abandoned_threads());
  recovery->count_down();
  await_recovery("the mount");
  EXPECT_FALSE(has_abandoned_threads());
}

TEST_F(DetachedCalls, abandoned_threads_are_limited) {
  for (std::size_t n = 0; n < abandoned_threads_max; ++n) {
    EXPECT_FALSE(run({std::to_string(n), 0ms}, hang));
  }
  EXPECT_EQ(try_subject("a mount").error().message,
            "a mount was not tried, because 64 other calls hang");
  recovery->count_down();
  for (std::size_t n = 0; n < abandoned_threads_max; ++n) await_recovery(std::to_string(n));
}

TEST_F(DetachedCalls, a_cancelled_call_is_abandoned_before_its_timeout) {
  const Result<int> result = call_detached({"the mount", 1h}, [] { return true; }, hang);
  EXPECT_EQ(result.error().code, ErrorCode::unavailable);
  recovery->count_down();
  await_recovery("the mount");
}

}  // namespace conclave::detached_call_test
