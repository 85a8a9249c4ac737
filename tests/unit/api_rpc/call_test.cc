#include "api/rpc/call.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "tests/unit/api_rpc/calls_fixture.h"

namespace conclave::api {
namespace {

struct Count {
  std::uint64_t value = 0;

  static constexpr auto fields() { return FieldTable{field(1, "Value", &Count::value)}; }
};

constexpr RpcCall<Count, Count> count_rpc{RpcMethod::join, RpcCaller::server, 3s};
constexpr RpcCall<NoRequest, void> empty_rpc{RpcMethod::join, RpcCaller::server, 3s};
constexpr RpcCall<std::string, std::string> text_rpc{RpcMethod::join, RpcCaller::server, 3s};

static_assert(!std::is_default_constructible_v<RpcRow>);
static_assert(!std::is_constructible_v<RpcRow, RpcMethod, Nanos>);

/// Passes each call to the last handler that was registered, and records its bytes.
class TypedCalls : public Calls, public Rpc, public RpcHandlers {
 protected:
  void add(const RpcRow&, RpcHandler added) override { handler = std::move(added); }
  Task<Result<std::string>> call(std::string to, RpcMethod, std::string body,
                                 Nanos timeout) override {
    if (to == "silent") co_return fail(ErrorCode::io, "no answer");
    sent = body;
    waited = timeout;
    received = co_await handler({}, std::move(body));
    co_return received;
  }

  template <class T>
  T finish(Task<T> task) {
    std::optional<T> result;
    loop.spawn("call", [](Task<T> work, std::optional<T>* out) -> Task<void> {
      out->emplace(co_await std::move(work));
    }(std::move(task), &result));
    EXPECT_TRUE(run_until(loop, [&] { return result.has_value(); }));
    return std::move(result).value();
  }

  RpcHandler handler;
  std::string sent;
  Result<std::string> received;
  Nanos waited{};
};

TEST_F(TypedCalls, records_are_encoded_and_the_caller_may_override_the_timeout) {
  serve(*this, count_rpc, [](const RpcPeer&, Count count) { return Count{count.value + 1}; });
  EXPECT_EQ(finish(ask(*this, "a", count_rpc, {1})).value().value, 2U);
  EXPECT_EQ(sent, encode_record(Count{1}));
  EXPECT_EQ(waited, 3s);
  EXPECT_EQ(finish(ask_undecoded(*this, "a", count_rpc, {1}, 5s)), encode_record(Count{2}));
  EXPECT_EQ(waited, 5s);
}

TEST_F(TypedCalls, empty_bodies_and_strings_are_sent_as_they_are) {
  serve(*this, empty_rpc, [](const RpcPeer&, NoRequest) { return Result<void>(); });
  EXPECT_TRUE(finish(ask(*this, "a", empty_rpc, {})));
  EXPECT_EQ(sent, "");
  EXPECT_EQ(received, "");
  serve(*this, text_rpc, echo);
  EXPECT_EQ(finish(ask(*this, "a", text_rpc, "\xff")), "\xff");
  EXPECT_EQ(sent, "\xff");
  EXPECT_EQ(finish(ask(*this, "a", text_rpc, "fail")).error().reason, Reason::cut_off);
}

TEST_F(TypedCalls, a_malformed_request_reaches_only_a_handler_that_takes_a_result) {
  serve(*this, count_rpc, [](const RpcPeer&, Count count) { return count; });
  EXPECT_EQ(finish(handler({}, "\xff")).error(), decode_record<Count>("\xff").error());
  serve(*this, count_rpc,
        [](const RpcPeer&, const Result<Count>& count) { return count.value_or(Count{7}); });
  EXPECT_EQ(finish(handler({}, "\xff")), encode_record(Count{7}));
}

TEST_F(TypedCalls, ask_all_keeps_the_order_when_a_server_is_silent) {
  serve(*this, text_rpc, echo);
  const std::vector<std::string> servers{"a", "silent", "c"};
  const auto answers = finish(ask_all(loop, "test", servers, [this](const std::string& to) {
    return ask(*this, to, text_rpc, to);
  }));
  ASSERT_EQ(answers.size(), 3U);
  EXPECT_EQ(answers[0], "a");
  EXPECT_EQ(answers[1].error().code, ErrorCode::io);
  EXPECT_EQ(answers[2], "c");
}

}  // namespace
}  // namespace conclave::api
