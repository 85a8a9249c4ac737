#pragma once

/// One request and its response, both of which may be streams, whatever the version of HTTP. The
/// transport adds input and takes output; the handler, one coroutine, does the reverse. Neither
/// blocks: the handler checks what it waits for, and calls wait() if that has not happened. Loop
/// thread only.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/http/message.h"
#include "base/run/alarm.h"
#include "base/run/loop.h"

namespace conclave::api {

class Exchange {
 public:
  /// A handler should write no more while so much is unsent.
  static constexpr std::size_t congested_bytes = 64 << 10;

  explicit Exchange(Executor loop) : loop_(loop) {}

  // Set by the transport, which then calls wake().
  Request request;  ///< Its body is the input that the handler has not erased yet.
  bool is_input_ended = false;
  bool is_cancelled = false;  ///< The client is gone. Output is dropped.
  bool is_stopping = false;   ///< The server is shutting down.
  std::function<void()> on_output;

  // For the handler.
  /// `content_type` is static.
  void begin(int status, std::string_view content_type);
  void write(std::string_view bytes);
  /// Trailers are sent only over HTTP/2.
  void end(std::vector<Header> trailers = {});
  /// Ends the response so that the client does not take it for complete.
  void abort();
  void respond(int status, std::string_view content_type, std::string_view body);
  bool is_congested() const { return unsent().size() >= congested_bytes; }
  /// Await it at once. Returns after wake() or `timeout`, and sometimes earlier.
  auto wait(Nanos timeout = std::chrono::minutes(10)) {
    if (!alarm_) alarm_.emplace(loop_);
    return alarm_->wait(timeout, as_result);
  }
  void wake() {
    if (alarm_) alarm_->ring_soon();
  }

  // For the transport.
  int status() const { return status_; }  ///< 0 until begin().
  std::string_view content_type() const { return content_type_; }
  std::string_view unsent() const { return std::string_view(output_).substr(sent_); }
  void consume(std::size_t bytes);
  bool is_output_ended() const { return is_output_ended_; }
  bool is_aborted() const { return is_aborted_; }
  const std::vector<Header>& trailers() const { return trailers_; }
  void cancel();

 private:
  void notify() {
    if (on_output) on_output();
  }

  const Executor loop_;
  std::optional<Alarm> alarm_;  ///< Most handlers never wait.
  int status_ = 0;
  std::string_view content_type_;
  std::string output_;
  std::size_t sent_ = 0;
  std::vector<Header> trailers_;
  bool is_output_ended_ = false;
  bool is_aborted_ = false;
};

using ExchangeHandler = std::function<Task<void>(std::shared_ptr<Exchange>)>;

/// Lets `handler` serve a complete request of HTTP/1.1. Both references outlive the response.
Response serve_exchange(Loop& loop, const ExchangeHandler& handler, Request request);

}  // namespace conclave::api
