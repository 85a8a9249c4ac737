#include "daemon/operations/verification/schedule.h"

#include <gtest/gtest.h>

#include "daemon/core/state/state_machine.h"
#include "daemon/core/state/verification.h"
#include "daemon/core/store/memory_rows.h"
#include "daemon/operations/verification/collection.h"

namespace conclave::daemon {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

class VerificationSchedule : public testing::Test {
 protected:
  VerificationSchedule() { initialise_state(rows); }

  Outcome change(VerificationVerb verb, std::optional<api::Verdict> verdict = {}) {
    ChangeSet changes;
    const Command command{.body = ChangeVerification{verb, std::move(verdict)}};
    return daemon::apply(command, {.wall_time = now}, rows, changes);
  }
  void verify(const char* result) {
    const std::uint64_t number = change(VerificationVerb::begin).fence;
    EXPECT_TRUE(change(VerificationVerb::end, api::Verdict{number, 1, result}).done);
  }
  std::optional<Nanos> next(Nanos interval = hours(24)) const {
    return next_verification(read_verification(rows), interval, now);
  }
  Nanos age() const { return verification_age(read_verification(rows), now); }

  MemoryRows rows;
  Nanos now = hours(500'000);
};

TEST_F(VerificationSchedule, one_runs_at_a_time_and_has_one_verdict) {
  EXPECT_TRUE(change(VerificationVerb::begin).done);
  const Outcome again = change(VerificationVerb::begin);
  EXPECT_FALSE(again.done);
  EXPECT_EQ(again.fence, 1U);
  EXPECT_EQ(next(), std::nullopt);
  EXPECT_FALSE(change(VerificationVerb::end).done);
  EXPECT_TRUE(change(VerificationVerb::end, api::Verdict{1, 1, "passed"}).done);
  EXPECT_EQ(change(VerificationVerb::begin).fence, 2U);
  EXPECT_FALSE(change(VerificationVerb::end, api::Verdict{1, 1, "differed"}).done);
  EXPECT_TRUE(read_verification(rows).is_running());
  EXPECT_EQ(stored_revision(rows), 1U);
}

TEST_F(VerificationSchedule, counts_from_its_beginning_then_from_each_pass) {
  EXPECT_EQ(next(), std::nullopt);
  EXPECT_EQ(age(), Nanos{});
  EXPECT_TRUE(change(VerificationVerb::schedule).done);
  now += hours(1);
  EXPECT_FALSE(change(VerificationVerb::schedule).done);
  EXPECT_EQ(next(), now + hours(23));
  EXPECT_EQ(next(Nanos{}), std::nullopt);
  EXPECT_EQ(next(Nanos::max()), Nanos::max());
  verify("incomplete");
  EXPECT_EQ(age(), hours(1));
  verify("passed");
  EXPECT_EQ(age(), Nanos{});
  EXPECT_EQ(next(), now + hours(24));
  now -= hours(1000);
  EXPECT_EQ(next(), now);
}

TEST_F(VerificationSchedule, repeats_less_and_less_often_while_none_passes) {
  verify("differed");
  EXPECT_EQ(next(), now + minutes(10));
  verify("disagreement");
  EXPECT_EQ(next(), now + minutes(20));
  for (int i = 0; i < 100; ++i) verify("incomplete");
  EXPECT_EQ(next(), now + hours(24));
}

TEST(DigestWait, lasts_while_a_server_makes_progress) {
  DigestWait wait("a", "", Nanos{});
  for (std::uint64_t minute = 1; minute < 60; ++minute) {
    wait.note(DigestAnswer{.node_id = "a", .progress = minute}, minutes(minute));
    wait.note(fail(ErrorCode::io, "refused"), minutes(minute) + seconds(9));
    ASSERT_FALSE(wait.is_over());
  }
  const auto problem_after = [&](Result<DigestAnswer> answer) {
    DigestWait copy = wait;
    copy.note(std::move(answer), minutes(60));
    EXPECT_TRUE(copy.is_over());
    return copy.result().problem;
  };
  EXPECT_EQ(problem_after(DigestAnswer{.node_id = "a", .digest = StateDigest{}}), "");
  EXPECT_EQ(problem_after(DigestAnswer{.node_id = "a", .progress = 60}),
            "it did not finish in time");
  EXPECT_EQ(problem_after(fail(ErrorCode::io, "refused")), "it does not answer: refused");
  EXPECT_EQ(problem_after(DigestAnswer{.node_id = "b", .digest = StateDigest{}}),
            "it does not answer: another server has its address");

  DigestWait stalled("a", "", Nanos{});
  stalled.note(DigestAnswer{.node_id = "a"}, digest_stall_max);
  EXPECT_EQ(stalled.result().problem, "it makes no progress");
}

}  // namespace
}  // namespace conclave::daemon
