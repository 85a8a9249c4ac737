// Streamed reply bodies are sent no faster than they are read.

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "api/rpc/rpc_frame.h"
#include "tests/unit/api_rpc/calls_fixture.h"

namespace conclave::api {
namespace {

/// Records the reads from a body and controls how it continues.
struct Source {
  std::uint64_t bytes = 0;
  std::uint64_t bytes_max = ~0ull;
  std::string breaks_off;  ///< If set, the body aborts with this error.
  bool is_left = false;
};

constexpr std::uint64_t run_bytes = 1000;
char byte_at(std::uint64_t place) { return static_cast<char>('a' + place / run_bytes % 26); }

/// A body that is generated on demand.
class SourcedBody final : public BodyStream {
 public:
  SourcedBody(Source* source, std::optional<std::uint64_t> length)
      : source_(source), length_(length) {}
  ~SourcedBody() override { source_->is_left = true; }
  Task<Result<std::string>> next() override {
    std::string piece;
    while (piece.size() < piece_bytes && source_->bytes < source_->bytes_max) {
      const std::uint64_t run = std::min(run_bytes, source_->bytes_max - source_->bytes);
      piece.append(run, byte_at(source_->bytes));
      source_->bytes += run;
    }
    if (piece.empty() && !source_->breaks_off.empty()) {
      co_return fail(ErrorCode::corrupt, source_->breaks_off);
    }
    co_return piece;
  }
  std::optional<std::uint64_t> length() const override { return length_; }

  static constexpr std::size_t piece_bytes = 100'000;

 private:
  Source* source_;
  std::optional<std::uint64_t> length_;
};

Task<void> ask_into(LastingRpc* rpc, std::string address, std::optional<Result<RpcReply>>* out) {
  *out = co_await rpc->call_until(std::move(address), RpcMethod::http, "x", 60s, nullptr);
}

/// Reads the given number of bytes, or to the end.
Task<void> read_into(BodyStream* body, std::uint64_t bytes, std::string* out,
                     std::optional<Result<void>>* ended) {
  ended->reset();
  while (out->size() < bytes) {
    const Result<std::string> piece = co_await body->next();
    if (!piece) {
      *ended = std::unexpected(piece.error());
      co_return;
    }
    if (piece->empty()) break;
    *out += *piece;
  }
  *ended = Result<void>();
}

/// The sources must outlive whatever the loop still holds at shutdown.
struct Sources {
  Source source;
  std::vector<Source> sources;
};

class Bodies : public Sources, public Calls {
 protected:
  /// Call before start().
  void answer_with(std::optional<std::uint64_t> length = std::nullopt) {
    on_http = [this, length](const RpcPeer&, const std::string&, const auto&) {
      return reply_of(&source, length);
    };
  }
  static Task<Result<RpcReply>> reply_of(Source* source, std::optional<std::uint64_t> length) {
    co_return RpcReply("head", std::make_unique<SourcedBody>(source, length));
  }
  std::unique_ptr<BodyStream> ask() {
    std::optional<Result<RpcReply>> reply;
    loop.spawn("ask", ask_into(client.get(), address, &reply));
    EXPECT_TRUE(until([&] { return reply.has_value(); }));
    EXPECT_EQ((*reply)->record, "head");
    return std::move((*reply)->body);
  }
  Result<void> read_on(BodyStream& body, std::uint64_t bytes, std::string& out) {
    std::optional<Result<void>> read;
    loop.spawn("read", read_into(&body, bytes, &out, &read));
    EXPECT_TRUE(until([&] { return read.has_value(); }));
    return *read;
  }
};

TEST_F(Bodies, are_sent_no_faster_than_they_are_read) {
  answer_with();
  start();
  const auto body = ask();
  EXPECT_EQ(body->length(), std::nullopt);
  constexpr std::uint64_t ahead_max = rpc_window_bytes + SourcedBody::piece_bytes;
  ASSERT_TRUE(until([&] { return source.bytes >= rpc_window_bytes; }));
  for (int i = 0; i < 100; ++i) EXPECT_EQ(call("others pass"), "others pass");
  EXPECT_LE(source.bytes, ahead_max);
  std::string read_so_far;
  for (std::uint64_t goal = 0; goal < 20'000'000; goal += 3'000'000) {
    EXPECT_TRUE(read_on(*body, goal, read_so_far));
    EXPECT_LE(source.bytes, read_so_far.size() + ahead_max);
  }
  for (std::size_t at = 0; at < read_so_far.size(); at += 997) {
    ASSERT_EQ(read_so_far[at], byte_at(at)) << at;
  }
  EXPECT_FALSE(source.is_left);
}

TEST_F(Bodies, end_when_the_reader_disconnects) {
  answer_with();
  start();
  auto body = ask();
  std::string some;
  EXPECT_TRUE(read_on(*body, 1'000'000, some));
  body.reset();
  ASSERT_TRUE(until([&] { return source.is_left; }));
  EXPECT_EQ(call("the connection is still good"), "the connection is still good");
  EXPECT_EQ(connections, 1);
}

TEST_F(Bodies, report_how_they_ended) {
  source.bytes_max = 1'234'567;
  answer_with(1'234'567);
  start();
  const auto whole = ask();
  EXPECT_EQ(whole->length(), 1'234'567u);
  std::string all;
  EXPECT_TRUE(read_on(*whole, ~0ull, all));
  EXPECT_EQ(all.size(), 1'234'567u);

  source = {.bytes_max = 700'000, .breaks_off = "the disk is gone"};
  all.clear();
  const auto broken = ask();
  EXPECT_EQ(read_on(*broken, ~0ull, all).error(), (Error{ErrorCode::corrupt, "the disk is gone"}));
  EXPECT_EQ(all.size(), 700'000u);

  source = {.bytes_max = 700'000};
  all.clear();
  const auto shorter = ask();
  EXPECT_EQ(read_on(*shorter, ~0ull, all).error().code, ErrorCode::corrupt);
}

TEST_F(Bodies, abort_when_the_connection_closes) {
  answer_with();
  start();
  const auto body = ask();
  server->stop();
  std::string all;
  EXPECT_EQ(read_on(*body, ~0ull, all).error().code, ErrorCode::io);
  EXPECT_TRUE(until([&] { return source.is_left; }));
}

TEST_F(Bodies, unread_body_does_not_block_the_connection) {
  sources.resize(300);
  std::size_t asked = 0;
  on_http = [&](const RpcPeer&, const std::string&, const auto&) {
    return reply_of(&sources[asked++], std::nullopt);
  };
  start();
  std::vector<std::unique_ptr<BodyStream>> bodies;
  for (std::size_t i = 0; i < sources.size(); ++i) bodies.push_back(ask());
  EXPECT_EQ(call("free"), "free");
  std::string some;
  EXPECT_TRUE(read_on(*bodies.back(), 1'000'000, some));
  bodies.clear();
  EXPECT_TRUE(until(
      [&] { return std::ranges::all_of(sources, [](const Source& one) { return one.is_left; }); }));
}

}  // namespace
}  // namespace conclave::api
