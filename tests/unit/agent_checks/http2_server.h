#pragma once

/// An HTTP/2 server on a free port of 127.0.0.1, with or without TLS. It uses only nghttp2 and
/// OpenSSL, with blocking calls on its own thread, and handles one connection at a time.

#include <cstdint>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tests/support/tls_server/authority.h"

struct ssl_ctx_st;
struct ssl_st;

namespace conclave::agent {

using Http2Fields = std::vector<std::pair<std::string, std::string>>;

struct Http2Manners {
  /// Enables TLS with this certificate unless empty.
  Identity identity{};
  /// The answer to every request: headers, body and trailers.
  Http2Fields head{{":status", "200"}, {"content-type", "application/grpc"}};
  std::string body{};
  Http2Fields trailers{{"grpc-status", "0"}};
  /// Resets the stream with this error code instead of answering, unless 0.
  std::uint32_t reset = 0;
  /// Unless empty, sends these bytes after the client's first ones, and reads nothing more.
  std::string junk{};
  bool silent = false;    ///< Accepts connections but never sends anything.
  bool hangs_up = false;  ///< Closes the connection after the client's first bytes.
};

class Http2Server {
 public:
  explicit Http2Server(Http2Manners manners);
  ~Http2Server();
  Http2Server(const Http2Server&) = delete;
  Http2Server& operator=(const Http2Server&) = delete;

  std::string host_port() const { return "127.0.0.1:" + std::to_string(port_); }
  /// Ends the thread; the record of requests is complete afterwards.
  void stop();

  struct Seen {
    std::map<std::string, std::string> head;
    std::string body;
    std::string protocol;  ///< The protocol that ALPN selected.
  };
  const std::vector<Seen>& seen() const { return seen_; }

 private:
  struct Talk;
  void run();
  void serve(int client);
  void talk(int client, ssl_st* session);

  const Http2Manners manners_;
  ssl_ctx_st* context_ = nullptr;
  int listening_ = -1;
  std::uint16_t port_ = 0;
  std::vector<Seen> seen_;
  std::thread thread_;
};

}  // namespace conclave::agent
