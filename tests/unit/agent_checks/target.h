#pragma once

/// A small server on a free loopback port as the target of checks: records requests and returns
/// the answers that the test sets.

#include <algorithm>
#include <boost/asio/completion_condition.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <deque>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/agent_check.h"
#include "base/run/loop.h"
#include "tests/unit/base_net/reserved_port.h"

namespace conclave::agent {

/// Turns `loop` until `done()`; false after a minute.
template <class Done>
bool turn_until(Loop& loop, Done done) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!done()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    loop.context().run_one_for(std::chrono::milliseconds(20));
    loop.run_ready();
  }
  return true;
}

/// Runs one task to its end and returns its value.
template <class T>
T result_of(Loop& loop, Task<T> task) {
  auto result = std::make_shared<std::optional<T>>();
  loop.spawn("test", [](Task<T> inner, std::shared_ptr<std::optional<T>> out) -> Task<void> {
    *out = co_await std::move(inner);
  }(std::move(task), result));
  if (!turn_until(loop, [&] { return result->has_value(); })) throw std::runtime_error("too slow");
  return std::move(**result);
}

/// For checks that must not time out: a slow machine can exceed the default.
inline constexpr Nanos long_timeout = std::chrono::seconds(60);

/// A check without a timeout gets the long one.
inline std::shared_ptr<const api::CheckDefinition> shared(api::CheckDefinition check) {
  if (check.timeout == Nanos{}) check.timeout = long_timeout;
  return std::make_shared<const api::CheckDefinition>(std::move(check));
}

class Target {
 public:
  explicit Target(Loop& loop) : state_(std::make_shared<State>(loop)) {
    loop.spawn("target", serve(state_));
  }
  ~Target() { close(); }
  Target(const Target&) = delete;
  Target& operator=(const Target&) = delete;

  std::string host_port() const { return state_->reserved.host_port(); }
  std::string url(const std::string& path = "/") const { return "http://" + host_port() + path; }
  /// Sets the whole response to all further requests.
  void answer(std::string response) { state_->response = std::move(response); }
  /// The whole responses to the next requests; later ones get that of answer() again.
  void answer_in_turn(std::vector<std::string> responses) {
    std::ranges::move(responses, std::back_inserter(state_->in_turn));
  }
  /// Keeps connections open after the answer, as if more followed.
  void keep_open() { state_->keep_open = true; }
  /// Reads requests but never answers.
  void fall_silent() { state_->response.clear(); }
  const std::vector<std::string>& requests() const { return state_->requests; }
  /// Refuses all further connections.
  void close() {
    boost::system::error_code ignored;
    state_->acceptor.close(ignored);
  }

  static std::string http(const std::string& status, const std::string& body,
                          const std::string& headers = {}) {
    return "HTTP/1.1 " + status + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n" +
           headers + "\r\n" + body;
  }

 private:
  using Tcp = boost::asio::ip::tcp;
  using Acceptor = boost::asio::basic_socket_acceptor<Tcp, Executor>;
  using Socket = boost::asio::basic_stream_socket<Tcp, Executor>;

  struct State {
    explicit State(Loop& loop)
        : acceptor(loop.executor(),
                   Tcp::endpoint(boost::asio::ip::address_v4::loopback(), reserved.port())) {}
    ReservedPort reserved;
    Acceptor acceptor;
    std::string response = http("200 OK", "fine");
    std::deque<std::string> in_turn;
    std::vector<std::string> requests;
    bool keep_open = false;
    std::vector<std::unique_ptr<Socket>> silent;
  };

  /// How much of the body is still missing, by Content-Length.
  static std::size_t missing_bytes(const std::string& read) {
    constexpr std::string_view name = "\r\nContent-Length: ";
    const std::size_t body = read.find("\r\n\r\n") + 4;
    const std::size_t length = read.find(name);
    if (length >= body) return 0;
    const std::size_t whole = body + std::stoul(read.substr(length + name.size()));
    return whole - std::min(whole, read.size());
  }

  static Task<void> serve(std::shared_ptr<State> state) {
    while (state->acceptor.is_open()) {
      auto socket = std::make_unique<Socket>(state->acceptor.get_executor());
      auto [error] = co_await state->acceptor.async_accept(*socket, as_result);
      if (error) co_return;
      std::string head;
      co_await boost::asio::async_read_until(*socket, boost::asio::dynamic_buffer(head), "\r\n\r\n",
                                             as_result);
      const std::size_t missing = missing_bytes(head);
      co_await boost::asio::async_read(*socket, boost::asio::dynamic_buffer(head),
                                       boost::asio::transfer_exactly(missing), as_result);
      state->requests.push_back(head);
      if (state->response.empty()) {
        state->silent.push_back(std::move(socket));
        continue;
      }
      std::string response = state->response;
      if (!state->in_turn.empty()) {
        response = std::move(state->in_turn.front());
        state->in_turn.pop_front();
      }
      co_await boost::asio::async_write(*socket, boost::asio::buffer(response), as_result);
      if (state->keep_open) state->silent.push_back(std::move(socket));
    }
  }

  std::shared_ptr<State> state_;
};

}  // namespace conclave::agent
