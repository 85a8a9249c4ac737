#pragma once

/// The HTTP/1.1 server: accepts connections, parses requests with Beast from its own buffers, calls
/// the handler and sends head and body in one gathered write. One instance per loop; several may
/// share a listening socket (dup). A body over its limit is refused before it is read.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "api/http/message.h"
#include "api/http/multiplexer.h"
#include "base/core/result.h"
#include "base/net/tls/listener_tls.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"

namespace conclave::api {

/// Connections that share one limit per client address. A connection of `http` moves to `blocking`
/// with its first blocking query or endless response. It stays there, because watchers such as
/// Prometheus leave their connections idle between two queries.
enum class ClientPool : std::uint8_t { http, etcd, metrics, blocking };

struct HttpLimits {
  std::uint32_t header_bytes_max = 64 * 1024;  ///< Else 431.
  std::uint64_t body_bytes_max = 64ull
                                 << 20;  ///< Of bodies in memory; each route has a lower limit.
  std::uint32_t connections_per_client_max =
      200;  ///< limits.http_max_conns_per_client; else raw 429 and close.
  /// limits.http_max_blocking_conns_per_client; else a blocking query gets 429. 0 = no limit.
  std::uint32_t blocking_per_client_max = 4096;
  ClientPool client_pool = ClientPool::http;   ///< Servers of one pool share that limit.
  std::uint32_t handshake_timeout_ms = 5'000;  ///< Of TLS; limits.https_handshake_timeout.
  bool accepts_plaintext = false;              ///< On a listener with TLS, beside TLS.
  std::uint32_t header_timeout_ms = 10'000;    ///< From a request's first byte to its last header.
  std::uint32_t body_timeout_ms = 30'000;
  std::uint32_t idle_timeout_ms =
      0;  ///< Keep-alive connections between requests; 0 = keep-alive probes only.
  std::uint32_t write_timeout_ms = 30'000;
  std::uint32_t pipelined_bytes_max = 8 * 1024;  ///< Kept while a query is parked.
};

class HttpServer {
 public:
  /// Answers requests. After the headers and before the body the server asks for body_limit() and
  /// body_sink(); it calls handle() with the complete request.
  class Handler {
   public:
    virtual ~Handler() = default;
    /// The request lives only during the call, so this function must not be a coroutine.
    virtual Task<Response> handle(Request&& request) = 0;
    /// The largest body that this target accepts, in bytes. For larger ones body_too_large() makes
    /// the response: 413, with the declared size in its text.
    virtual std::uint64_t body_limit(const Request& head) const = 0;
    /// Receives the body of this request if it is not to be kept in memory; nullptr: it is. With a
    /// sink, HttpLimits::body_bytes_max does not apply.
    virtual std::shared_ptr<BodySink> body_sink(const Request& head) const {
      static_cast<void>(head);
      return nullptr;
    }
    virtual Response body_too_large(const Request& head, std::uint64_t declared_bytes) const = 0;
    /// True: a connection that begins with the preface of HTTP/2 is passed to multiplex().
    virtual bool speaks_http2() const { return false; }
    virtual std::unique_ptr<Multiplexer> multiplex(Multiplexer::Peer) { return nullptr; }

   protected:
    static Task<Response> at_once(Response response) { co_return response; }
  };

  HttpServer(Loop& loop, HttpLimits limits, Handler& handler, Metrics& metrics);
  ~HttpServer();

  /// Serves a listening TCP or UNIX socket (a descriptor from base/net/listen.h; the server owns
  /// it from now on), with `tls` as HTTPS.
  void serve(int listening_descriptor, std::shared_ptr<const ListenerTls> tls = nullptr);
  /// From now on, each connection that this server accepts goes to the server with the fewest:
  /// this one, or one that was added. Call it before the loops run. `other` must exist while they
  /// do.
  void share_connections_with(HttpServer& other);
  /// Changes both limits per client, for new connections. Loop thread.
  void limit_connections_per_client(const HttpLimits& limits);
  /// Stops accepting, closes idle and parked connections, lets running responses finish for at most
  /// `grace`. Loop thread.
  Task<void> stop(Nanos grace);

  std::uint64_t open_connections() const;
  std::uint64_t parked_queries() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace conclave::api
