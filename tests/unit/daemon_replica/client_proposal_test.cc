/// A client's cancellation reaches the queue of proposals, and the reason of a refusal comes back.

#include "daemon/core/replica/leader_calls.h"
#include "tests/unit/daemon_replica/cluster_fixture.h"

namespace conclave::daemon {
namespace {

class ClientProposal : public ReplicaClusterTest {
 protected:
  static Task<void> write_into(RaftReplica* through, Command command, CancelToken token,
                               Answer answer) {
    *answer = co_await through->propose_for_client(std::move(command), {std::move(token)});
  }
  Answer write(Command command, const CancelToken& token = {}) {
    auto answer = std::make_shared<std::optional<Result<Outcome>>>();
    loop.spawn("write", write_into(&replica("b"), std::move(command), token, answer));
    run();
    return answer;
  }
  static Task<void> call_into(MemoryCalls* leader, ProposeCall call, std::string* reply) {
    *reply = (co_await leader->answer(api::RpcMethod::propose, api::encode_record(call))).value();
  }
  static Command with_lost_session() {
    Command command = set_key("k");
    command.body = KvOp{.verb = KvVerb::lock, .key = "k", .session = "gone"};
    return command;
  }
};

TEST_F(ClientProposal, is_applied_if_the_client_disconnects_right_after_sending_it) {
  start();
  const CancelToken token(clock.boot);
  token.cancel();
  EXPECT_TRUE(done(write(set_key("k"), token)));
}

TEST_F(ClientProposal, is_dropped_if_it_waits_beyond_its_cancellation_or_deadline) {
  start();
  const std::uint64_t before = revision("a");
  cut("b");
  const CancelToken gone(clock.boot);
  const CancelToken hurried(clock.boot);
  gone.cancel();
  hurried.expire_after(cancel_grace / 2);
  const Answer cancelled = write(set_key("a"), gone);
  const Answer expired = write(set_key("b"), hurried);
  const Answer awaited = write(set_key("c"), CancelToken(clock.boot));
  wait(cancel_grace);
  heal("a");
  heal("b");
  wait(cancel_grace);
  EXPECT_EQ(cancelled->value().error().reason, Reason::cancelled);
  EXPECT_EQ(expired->value().error().reason, Reason::deadline_exceeded);
  EXPECT_TRUE(done(awaited));
  EXPECT_EQ(revision("a"), before + 1);
}

TEST_F(ClientProposal, is_neither_appended_nor_forwarded_if_it_expires_between_two_ticks) {
  start();
  const std::uint64_t before = revision("a");
  for (const char* server : {"a", "b"}) {
    const CancelToken token(clock.boot);
    token.expire_after(cancel_grace);
    clock.boot += cancel_grace;
    const auto answer = std::make_shared<std::optional<Result<Outcome>>>();
    loop.spawn("write", write_into(&*servers.at(server)->replica, set_key("k"), token, answer));
    run();
    EXPECT_EQ(answer->value().error().reason, Reason::deadline_exceeded) << server;
  }
  EXPECT_EQ(revision("a"), before);
}

TEST_F(ClientProposal, has_an_unknown_outcome_if_it_is_cancelled_after_a_leader_had_it) {
  start();
  lost_answers.insert("a");
  Command command = set_key("k");
  command.request_id = "id";
  const CancelToken token(clock.boot);
  const Answer answer = write(command, token);
  token.cancel();
  wait(2 * cancel_grace);
  EXPECT_EQ(code_of(answer), ErrorCode::unknown_outcome);
}

TEST_F(ClientProposal, gets_the_same_reasons_from_new_and_old_leaders_and_from_a_stored_outcome) {
  options.quota_bytes = 100'000;
  start();
  Command repeated = with_lost_session();
  repeated.request_id = "id";
  for (const bool is_new : {true, true, false}) {
    servers.at("a")->calls.caller.reads_reasons = is_new;
    EXPECT_EQ(write(repeated)->value().value().reason, Reason::session_not_found);
    EXPECT_EQ(write(set_key("k", std::string(100'000, 'x')))->value().error().reason,
              Reason::no_space);
  }
}

TEST_F(ClientProposal, has_no_new_fields_in_the_answer_to_an_old_follower) {
  start();
  servers.at("a")->calls.caller.reads_reasons = false;
  std::string reply;
  loop.spawn("call", call_into(&servers.at("a")->calls, {{api::encode_record(with_lost_session())}},
                               &reply));
  run();
  const Outcome outcome{.error = "invalid session \"gone\"", .revision = revision("a")};
  EXPECT_EQ(reply, api::encode_record(ProposeAnswers{{{.outcome = outcome}}}));
}

}  // namespace
}  // namespace conclave::daemon
