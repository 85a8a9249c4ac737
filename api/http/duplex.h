#pragma once

/// Exchanges over HTTP/1.1 whose input goes on while the response is sent: a chunked request body
/// that stays open, or a WebSocket. Such an exchange takes over its connection, which closes with
/// it. Loop thread only.

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "api/http/exchange.h"
#include "api/http/multiplexer.h"
#include "api/http/server.h"

namespace conclave::api {

/// True for a request that asks to become a WebSocket.
bool is_websocket_upgrade(const Request& request);

/// A handler of HttpServer that serves some requests in both directions at once.
class DuplexHandler : public HttpServer::Handler {
 public:
  /// Asked about upgrades to WebSocket, and about requests whose chunked body has not arrived with
  /// the head. nullptr: handle() gets the request when it is complete.
  virtual const ExchangeHandler* duplex_handler(const Request& head) const = 0;
};

/// The transport of one such exchange. It does no I/O itself.
class DuplexTransport : public Multiplexer {
 public:
  /// Whether the connection should read more.
  virtual bool has_room() const = 0;
  /// Await it at once. Returns when has_room() may have changed, or after close().
  auto wait_for_room() { return room_.wait(std::chrono::minutes(10), as_result); }

 protected:
  explicit DuplexTransport(Executor loop) : room_(loop) {}
  void note_room() { room_.ring_soon(); }

 private:
  Alarm room_;
};

/// The exchange of a DuplexTransport. `head` may have the beginning of the body.
std::shared_ptr<Exchange> make_duplex_exchange(Loop& loop, Request head);

class RequestParser;

/// Sends each message of the response as one chunk. `parser` has read the head, and `exchange` has
/// its request.
std::unique_ptr<DuplexTransport> make_open_body(std::shared_ptr<Exchange> exchange,
                                                std::unique_ptr<RequestParser> parser,
                                                std::string date, std::function<void()> want_write);

/// A WebSocket as the proxy in front of etcd's gateway has it. The request becomes a POST, with the
/// token of the subprotocols `Bearer, TOKEN` as its authorization. Each message of the client is a
/// line of its body, and each message of the response is a text message. `handler` begins after the
/// handshake, and must outlive the result.
std::unique_ptr<DuplexTransport> make_websocket(Loop& loop,
                                                const std::shared_ptr<Exchange>& exchange,
                                                const ExchangeHandler& handler,
                                                std::function<void()> want_write);

}  // namespace conclave::api
