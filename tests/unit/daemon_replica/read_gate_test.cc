/// Tests the read gate and leader contact without a replica.

#include "daemon/core/replica/read_gate.h"

#include "tests/unit/daemon_replica/fixture.h"

namespace conclave::daemon {
namespace {

using std::chrono::seconds;

TEST(LeaderContact, leader_that_refused_is_retried_once_per_tick) {
  LeaderContact leader;
  EXPECT_FALSE(leader.is_worth_asking()) << "nobody leads";
  leader.found_at("127.0.0.1:8300", 2);
  EXPECT_TRUE(leader.is_worth_asking());
  leader.refused();
  EXPECT_FALSE(leader.is_worth_asking());
  leader.tick();
  EXPECT_TRUE(leader.is_worth_asking());
  EXPECT_TRUE(leader.refuses()) << "it has not answered yet";
  leader.answered();
  EXPECT_FALSE(leader.refuses());
}

TEST(LeaderContact, calls_to_an_earlier_leader_do_not_count) {
  LeaderContact leader;
  leader.found_at("127.0.0.1:8300", 2);
  const std::uint64_t before = leader.next_call();
  leader.refused();
  leader.begin_anew();
  EXPECT_FALSE(leader.refuses());
  EXPECT_LT(before, leader.first_call());
  EXPECT_GE(leader.next_call(), leader.first_call());
}

/// A server that has no cluster yet.
class ReadGateTest : public testing::Test {
 protected:
  Permit read(Consistency consistency) {
    auto permit = std::make_shared<std::optional<Result<ReadPermit>>>();
    loop.spawn("read", into(&gate, consistency, permit));
    loop.run_ready();
    return permit;
  }
  static Task<void> into(ReadGate* gate, Consistency consistency, Permit permit) {
    *permit = co_await gate->permit(consistency);
  }

  FakeClock clock;
  Metrics metrics;
  Loop loop{"main"};
  FakeStore store;
  ReplicaContext context{loop, clock, metrics, store, {.reads_max = 2, .own_timer = false}};
  ReadGate gate{context};
};

TEST_F(ReadGateTest, stale_reads_pass_and_report_the_last_leader_contact) {
  clock.boot += seconds(3);
  const Permit permit = read(Consistency::stale);
  ASSERT_TRUE(*permit && permit->value());
  EXPECT_FALSE((**permit)->known_leader);
  EXPECT_EQ((**permit)->last_contact_ms, 3000U);
}

TEST_F(ReadGateTest, other_reads_wait_for_a_leader_until_their_deadline) {
  const Permit permit = read(Consistency::standard);
  clock.boot += context.options.rpc_hold_timeout - Nanos(1);
  gate.expire(clock.boot);
  context.answers.deliver();
  loop.run_ready();
  EXPECT_FALSE(*permit);
  clock.boot += Nanos(1);
  gate.expire(clock.boot);
  context.answers.deliver();
  loop.run_ready();
  ASSERT_TRUE(*permit);
  EXPECT_EQ((*permit)->error(),
            (Error{ErrorCode::no_leader, "No cluster leader", Reason::no_leader}));
}

TEST_F(ReadGateTest, refuses_reads_above_the_wait_limit) {
  const Permit first = read(Consistency::standard);
  const Permit second = read(Consistency::consistent);
  const Permit third = read(Consistency::standard);
  ASSERT_TRUE(*third);
  EXPECT_EQ((*third)->error().code, ErrorCode::too_many);
  EXPECT_FALSE(*first || *second);
  gate.stop();
  context.answers.deliver();
  loop.run_ready();
  EXPECT_TRUE(*first && *second);
}

}  // namespace
}  // namespace conclave::daemon
