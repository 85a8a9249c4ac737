/// What happens to connections: limits, time, parking, streams, shutdown.

#include <gtest/gtest.h>
#include <unistd.h>

#include <boost/asio/async_result.hpp>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <semaphore>
#include <thread>
#include <utility>
#include <vector>

#include "base/net/listen.h"
#include "tests/unit/api_http/test_server.h"

namespace conclave::api {
namespace {

HttpLimits quick() {
  HttpLimits limits;
  limits.header_timeout_ms = 100;
  limits.body_timeout_ms = 100;
  limits.write_timeout_ms = 100;
  return limits;
}

/// What it says before it breaks off ends with "!".
class Pieces final : public BodyStream {
 public:
  Pieces(std::vector<std::string> pieces, std::optional<std::uint64_t> length)
      : pieces_(std::move(pieces)), length_(length) {}
  Task<Result<std::string>> next() override {
    if (at_ == pieces_.size() && at_ > 0 && pieces_.back().ends_with('!')) {
      co_return fail(ErrorCode::io, "the source is gone");
    }
    if (at_ == pieces_.size()) co_return std::string();
    co_return pieces_[at_++];
  }
  std::optional<std::uint64_t> length() const override { return length_; }

 private:
  std::vector<std::string> pieces_;
  std::optional<std::uint64_t> length_;
  std::size_t at_ = 0;
};

Answer streaming(std::vector<std::string> pieces, std::optional<std::uint64_t> length) {
  return [pieces, length](Request) {
    const auto make = [](Response response) -> Task<Response> { co_return response; };
    Response response;
    response.body = std::unique_ptr<BodyStream>(std::make_unique<Pieces>(pieces, length));
    return make(std::move(response));
  };
}

TEST(Connections, that_never_finish_their_headers_are_closed) {
  TestServer server(quick());
  TestClient client(server.port());
  client.send("GET / HTTP/1.1\r\nHost:");
  EXPECT_TRUE(client.closed());
}

TEST(Connections, that_never_finish_their_body_are_closed) {
  TestServer server(quick());
  TestClient client(server.port());
  client.send("PUT / HTTP/1.1\r\nHost: t\r\nContent-Length: 100\r\n\r\nabc");
  EXPECT_TRUE(client.closed());
}

TEST(Connections, that_do_not_read_their_response_are_closed) {
  TestServer server(quick());
  server.answer_text("/", std::string(32 << 20, 'x'));
  const auto client = TestClient::slow(server.port());
  client->send(get("/"));
  EXPECT_TRUE(server.eventually([&] { return server.requests == 1; }));
  EXPECT_TRUE(server.eventually([&] { return server.server().open_connections() == 0; }));
}

/// False if the server reads no more. Counts turns of its loop, so a stall does not look like that.
bool has_taken(TestServer& server, int requests) {
  for (int turn = 0; turn < 150 && server.requests < requests; ++turn) {
    if (turn >= 50) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    server.on_loop([] {});
  }
  return server.requests == requests;
}

/// Asks until the server cannot send any more; returns how many requests that took, `most` at most.
int ask_without_reading(TestServer& server, TestClient& client, int most) {
  const int before = server.requests;
  int asked = 0;
  do {
    client.send(get("/"));
    ++asked;
  } while (has_taken(server, before + asked) && asked < most);
  return asked;
}

constexpr int far_too_many = 20'000;

/// Small answers are sent together, and the kernel may take a part of them only.
TEST(Connections, that_read_late_get_all_they_asked_for_without_asking_again) {
  TestServer server;
  server.answer_text("/", std::string(4'000, 'x'));
  const int room = ask_without_reading(server, *TestClient::slow(server.port()), far_too_many);
  EXPECT_LT(room, far_too_many);
  for (const int fewer : {0, 1, 4, 8, 12}) {
    const auto client = TestClient::slow(server.port());
    const int asked = ask_without_reading(server, *client, room - fewer);
    for (int i = 0; i < asked; ++i) ASSERT_EQ(client->reply().body.size(), 4'000) << i;
  }
}

template <class Token>
auto wait_for_another(std::move_only_function<void()>& wake, Token&& token) {
  return boost::asio::async_initiate<Token, void(boost::system::error_code)>(
      [](auto handler, std::move_only_function<void()>* into) {
        *into = [handler = std::move(handler)]() mutable {
          std::move(handler)(boost::system::error_code());
        };
      },
      token, &wake);
}

Task<Response> woken(std::move_only_function<void()>* wake) {
  const auto [error] = co_await wait_for_another(*wake, as_result);
  Response response;
  response.body = std::string(error ? "failed" : "woken");
  co_return response;
}

Task<Response> wake_up(std::move_only_function<void()>* wake) {
  std::exchange(*wake, nullptr)();
  co_return Response();
}

/// The first of two answers did not fit, and the second one is ready while others are served.
TEST(Connections, that_read_late_also_get_what_others_have_set_off) {
  TestServer server;
  std::move_only_function<void()> wake;  // Loop's thread.
  server.answer_text("/", std::string(4'000, 'x'));
  server.answer("/wait", [&](Request) { return woken(&wake); });
  server.answer("/wake", [&](Request) { return wake_up(&wake); });
  const int room = ask_without_reading(server, *TestClient::slow(server.port()), far_too_many);
  int tried = 0;
  for (const int fewer : {1, 2, 3, 5}) {
    const auto client = TestClient::slow(server.port());
    const int asked = ask_without_reading(server, *client, room - fewer);
    if (asked != room - fewer) continue;
    const int before = server.requests;
    client->send(get("/") + get("/wait"));
    if (!has_taken(server, before + 2)) continue;  // It is full already, and listens no more.
    ++tried;
    server.on_loop([] {});  // The turn that took them has ended.
    TestClient(server.port()).ask(get("/wake"));
    for (int i = 0; i < asked + 1; ++i) ASSERT_EQ(client->reply().body.size(), 4'000) << i;
    EXPECT_EQ(client->reply().body, "woken");
  }
  EXPECT_GT(tried, 0);
}

TEST(Connections, without_a_request_are_kept_when_there_is_no_idle_timeout) {
  TestServer server(quick());
  server.answer_text("/", "x");
  TestClient idle(server.port());
  // Another connection lives through the timeouts meanwhile.
  TestClient slow(server.port());
  slow.send("GET");
  EXPECT_TRUE(slow.closed());
  EXPECT_EQ(idle.ask(get("/")).status, 200);
}

TEST(Connections, without_a_request_are_closed_after_the_idle_timeout_in_real_time) {
  HttpLimits limits;
  limits.idle_timeout_ms = 500;
  TestServer server(limits);
  server.answer_text("/", "x");
  TestClient client(server.port());
  EXPECT_EQ(client.ask(get("/")).status, 200);
  EXPECT_TRUE(client.closed());
}

/// Leaves a second request unfinished, so that the connection is not idle.
void keep_busy(TestClient& client) { ASSERT_EQ(client.ask(get("/") + "GET").status, 200); }

TEST(Connections, that_are_idle_make_room_for_a_new_one_in_real_time) {
  TestServer server({.connections_per_client_max = 1});
  server.answer_text("/", "x");
  TestClient idle(server.port());
  ASSERT_EQ(idle.ask(get("/")).status, 200);
  EXPECT_EQ(TestClient(server.port()).ask(get("/")).status, 200);
  EXPECT_TRUE(idle.closed());
}

// CVE-2020-7219
TEST(Connections, over_the_limit_of_their_address_get_a_raw_429_and_are_closed) {
  TestServer server({.header_timeout_ms = 0});
  server.answer_text("/", "x");
  std::vector<std::unique_ptr<TestClient>> clients;
  for (int i = 0; i < 200; ++i)
    keep_busy(*clients.emplace_back(std::make_unique<TestClient>(server.port())));
  TestClient refused(server.port());
  refused.send(get("/"));
  EXPECT_TRUE(refused.rest().starts_with("HTTP/1.1 429 Too Many Requests\r\n"));
  refused.close();
  clients.pop_back();
  EXPECT_TRUE(server.eventually([&] { return server.server().open_connections() == 199; }));
  EXPECT_EQ(TestClient(server.port()).ask(get("/")).status, 200);
}

TEST(Connections, far_over_the_limit_are_all_told_why) {
  HttpLimits limits;
  limits.connections_per_client_max = 1;
  limits.header_timeout_ms = 0;
  TestServer server(limits);
  server.answer_text("/", "x");
  TestClient served(server.port());
  keep_busy(served);
  std::vector<std::unique_ptr<TestClient>> crowd;
  for (int i = 0; i < 300; ++i) crowd.push_back(std::make_unique<TestClient>(server.port()));
  for (const auto& client : crowd) EXPECT_EQ(client->reply().status, 429);
  EXPECT_EQ(served.ask(get("/").substr(3)).status, 200);
}

TEST(Connections, that_ask_for_much_ahead_let_others_have_their_turn) {
  TestServer server;
  std::string order;
  std::binary_semaphore first_is_served(0);
  std::binary_semaphore other_has_asked(0);
  const auto make = [](Response response) -> Task<Response> { co_return response; };
  server.answer("/large", [&](Request) {
    if (order.empty()) {
      first_is_served.release();
      other_has_asked.acquire();
    }
    order += 'L';
    Response response;
    response.body = std::string(512 * 1024, 'x');
    return make(std::move(response));
  });
  server.answer("/small", [&](Request) {
    order += 's';
    return make({});
  });
  server.answer_text("/", "x");
  TestClient greedy(server.port());
  TestClient other(server.port());
  ASSERT_EQ(other.ask(get("/")).status, 200);
  std::string ahead;
  for (int i = 0; i < 16; ++i) ahead += get("/large");
  greedy.send(ahead);
  first_is_served.acquire();
  other.send(get("/small"));
  other_has_asked.release();
  EXPECT_EQ(other.reply().status, 200);
  for (int i = 0; i < 16; ++i) EXPECT_EQ(greedy.reply().status, 200);
  server.on_loop([&] { EXPECT_LT(order.find('s'), 4u) << order; });
}

TEST(ParkedQueries, are_answered_when_their_time_comes_and_the_connection_goes_on) {
  TestServer server;
  server.answer("/wait", server.parking());
  server.answer_text("/", "x");
  TestClient client(server.port());
  for (int i = 0; i < 3; ++i) {
    client.send(get("/wait"));
    ASSERT_TRUE(server.eventually([&] { return server.server().parked_queries() == 1; }));
    server.answer_parked("now");
    EXPECT_EQ(client.reply().body, "now");
    EXPECT_EQ(server.server().parked_queries(), 0u);
  }
  EXPECT_EQ(client.ask(get("/")).body, "x");
  server.on_loop([&] { EXPECT_EQ(server.parked_destroyed, 3); });
}

TEST(ParkedQueries, are_dropped_when_the_client_goes_away) {
  TestServer server;
  server.answer("/wait", server.parking());
  TestClient client(server.port());
  client.send(get("/wait"));
  ASSERT_TRUE(server.eventually([&] { return server.server().parked_queries() == 1; }));
  client.close();
  EXPECT_TRUE(server.eventually([&] { return server.server().open_connections() == 0; }));
  EXPECT_EQ(server.server().parked_queries(), 0u);
  server.on_loop([&] { EXPECT_EQ(server.parked_destroyed, 1); });
}

TEST(ParkedQueries, keep_the_requests_that_were_pipelined_behind_them) {
  TestServer server;
  server.answer("/wait", server.parking());
  server.answer_text("/", "after");
  TestClient client(server.port());
  client.send(get("/wait") + get("/"));
  ASSERT_TRUE(server.eventually([&] { return server.server().parked_queries() == 1; }));
  client.send(get("/"));
  server.answer_parked("now");
  EXPECT_EQ(client.reply().body, "now");
  EXPECT_EQ(client.reply().body, "after");
  EXPECT_EQ(client.reply().body, "after");
}

TEST(ParkedQueries, read_a_bounded_amount_ahead_and_lose_nothing) {
  TestServer server;
  server.body_max = 1 << 20;
  server.answer("/wait", server.parking());
  server.answer("/size", [](Request request) -> Task<Response> {
    Response response;
    response.body = std::to_string(request.body.size());
    co_return response;
  });
  TestClient client(server.port());
  client.send(get("/wait") + put("/size", std::string(500'000, 'x')));
  ASSERT_TRUE(server.eventually([&] { return server.server().parked_queries() == 1; }));
  server.answer_parked("now");
  EXPECT_EQ(client.reply().body, "now");
  EXPECT_EQ(client.reply().body, "500000");
}

TEST(ParkedQueries, outlive_every_timeout) {
  TestServer server(quick());
  server.answer("/wait", server.parking());
  TestClient client(server.port());
  client.send(get("/wait"));
  ASSERT_TRUE(server.eventually([&] { return server.server().parked_queries() == 1; }));
  TestClient slow(server.port());
  slow.send("GET");
  EXPECT_TRUE(slow.closed());
  server.answer_parked("now");
  EXPECT_EQ(client.reply().body, "now");
}

TEST(Streams, without_a_length_are_chunked) {
  TestServer server;
  server.answer("/", streaming({"one ", std::string(100'000, 'x'), " two"}, std::nullopt));
  TestClient client(server.port());
  EXPECT_EQ(client.ask(get("/")).body, "one " + std::string(100'000, 'x') + " two");
  EXPECT_EQ(client.ask(get("/")).status, 200);
}

TEST(Streams, without_a_length_end_with_the_connection_for_http_10) {
  TestServer server;
  server.answer("/", streaming({"one ", "two"}, std::nullopt));
  TestClient client(server.port());
  client.send("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  EXPECT_TRUE(client.rest().ends_with("\r\n\r\none two"));
}

TEST(Streams, with_a_length_are_sent_as_they_are) {
  TestServer server;
  server.answer("/", streaming({"one ", "two"}, 7));
  TestClient client(server.port());
  const auto reply = client.ask(get("/"));
  EXPECT_EQ(reply.headers.at("content-length"), "7");
  EXPECT_EQ(reply.body, "one two");
}

TEST(Streams, that_fall_short_of_their_length_close_the_connection) {
  TestServer server;
  server.answer("/", streaming({"one"}, 7));
  TestClient client(server.port());
  EXPECT_EQ(client.ask(get("/")).status, 0);
  EXPECT_TRUE(client.closed());
}

TEST(Streams, that_break_off_do_not_look_whole) {
  TestServer server;
  server.answer("/", streaming({"one!"}, std::nullopt));
  TestClient client(server.port());
  client.send(get("/"));
  EXPECT_TRUE(client.rest().ends_with("\r\n4\r\none!\r\n"));
}

TEST(Stopping, closes_idle_and_parked_connections_and_lets_running_ones_finish) {
  TestServer server;
  server.answer("/wait", server.parking());
  server.answer_text("/large", std::string(8 << 20, 'x'));
  TestClient idle(server.port());
  TestClient parked(server.port());
  parked.send(get("/wait"));
  const auto reading = TestClient::slow(server.port());
  reading->send(get("/large"));
  ASSERT_TRUE(server.eventually(
      [&] { return server.server().parked_queries() == 1 && server.requests == 2; }));
  std::thread reader([&] { EXPECT_EQ(reading->reply().body.size(), std::size_t{8 << 20}); });
  server.stop(std::chrono::seconds(60));
  reader.join();
  EXPECT_TRUE(idle.closed());
  EXPECT_TRUE(parked.closed());
  EXPECT_EQ(server.server().open_connections(), 0u);
}

TEST(Stopping, answers_who_has_asked_before) {
  TestServer server;
  server.answer_text("/a", "x");
  std::promise<void> busy;
  server.loop().post([&busy] { busy.get_future().wait(); });
  std::vector<std::unique_ptr<TestClient>> clients;
  for (int n = 0; n < 20; ++n) {
    clients.push_back(std::make_unique<TestClient>(server.port()));
    clients.back()->send(get("/a"));
  }
  std::thread stopping([&server] { server.stop(std::chrono::seconds(60)); });
  busy.set_value();
  for (const auto& client : clients) EXPECT_EQ(client->reply().status, 200);
  stopping.join();
}

TEST(Listening, on_a_port_in_use_says_what_to_do) {
  TestServer server;
  const Result<int> second = listen_on("127.0.0.1", server.port(), "-http-port");
  ASSERT_FALSE(second.has_value());
  EXPECT_EQ(
      second.error().message,
      "listen tcp 127.0.0.1:" + std::to_string(server.port()) +
          ": bind: address already in use: another process is listening on it; choose another "
          "port with -http-port");
}

TEST(Listening, needs_an_address_of_this_host) {
  EXPECT_EQ(listen_on("not-an-address", 0, "-http-port").error().message,
            "listen tcp not-an-address:0: \"not-an-address\" is not an IP address");
  EXPECT_NE(listen_on("192.0.2.1", 0, "-http-port")
                .error()
                .message.find("no local interface has this address"),
            std::string::npos);
}

TEST(Listening, on_a_socket_file_replaces_one_that_nobody_serves) {
  const std::string path = testing::TempDir() + "conclave-stale-" + std::to_string(::getpid());
  const Result<int> first = listen_unix(path);
  ASSERT_TRUE(first.has_value());
  EXPECT_NE(listen_unix("unix-missing-folder/x").error().message.find("No such file"),
            std::string::npos);
  const Result<int> second = listen_unix(path);
  ASSERT_FALSE(second.has_value());
  EXPECT_NE(second.error().message.find("another process is listening on it"), std::string::npos);
  ::close(*first);
  const Result<int> third = listen_unix(path);
  ASSERT_TRUE(third.has_value());
  ::close(*third);
  ::unlink(path.c_str());
}

}  // namespace
}  // namespace conclave::api
