// The leader expires lock holds on time, and proposes nothing else.

#include "daemon/expiry/replica_jobs.h"

#include <gtest/gtest.h>

#include "daemon/tables/locks.h"
#include "tests/unit/daemon_expiry/fake_replica.h"

namespace conclave::daemon {
namespace {

class DeadlineTimerTest : public testing::Test, public Clock {
 protected:
  DeadlineTimerTest() {
    add_deadline_job(follow_replica({jobs, replica, replica}));
    jobs.start();
    replica.lead(true);
    loop.run_ready();
  }
  ~DeadlineTimerTest() override {
    jobs.stop();
    loop.run_ready();
  }
  Nanos boot_now() const override { return std::chrono::milliseconds(replica.now_ms); }
  Nanos wall_now() const override { return boot_now(); }
  std::uint64_t take(std::uint64_t ttl_ms) {
    const std::string name = "l" + std::to_string(++taken);
    const Outcome outcome =
        replica.apply_now({.body = TakeLock{.locks = {name}, .ttl_ms = ttl_ms}, .request_id = {}});
    loop.run_ready();
    return outcome.fence;
  }
  bool holds(std::uint64_t fence) { return find_lock_request(replica.rows, fence).has_value(); }
  void pass(std::uint64_t ms) {
    replica.now_ms += ms;
    jobs.run_due();
    loop.run_ready();
  }
  std::size_t proposals() { return replica.proposed_of<EndOverdue>().size(); }

  Loop loop{"main"};
  FakeReplica replica{loop};
  Metrics metrics;
  JobRunner jobs{loop, *this, metrics, JobRunner::Timing::manual};
  int taken = 0;
};

TEST_F(DeadlineTimerTest, each_hold_expires_on_time) {
  const std::uint64_t late = take(5000);
  const std::uint64_t early = take(1000);
  pass(999);
  EXPECT_TRUE(holds(early));
  EXPECT_EQ(proposals(), 0u);
  pass(1);
  EXPECT_FALSE(holds(early));
  EXPECT_TRUE(holds(late));
  pass(4000);
  EXPECT_FALSE(holds(late));
  EXPECT_EQ(proposals(), 2u);
}

TEST_F(DeadlineTimerTest, a_renewal_costs_no_proposal) {
  const std::uint64_t fence = take(1000);
  pass(900);
  replica.apply_now({.body = RenewLock{.lock = "l1", .fence = fence}, .request_id = {}});
  pass(900);
  EXPECT_TRUE(holds(fence));
  EXPECT_EQ(proposals(), 0u);
  pass(100);
  EXPECT_FALSE(holds(fence));
}

TEST_F(DeadlineTimerTest, only_the_leader_expires_holds_and_a_new_leader_continues) {
  replica.lead(false);
  const std::uint64_t fence = take(1000);
  pass(2000);
  EXPECT_TRUE(holds(fence));
  replica.lead(true);
  loop.run_ready();
  EXPECT_FALSE(holds(fence));
}

}  // namespace
}  // namespace conclave::daemon
