#pragma once

/// An HTTP/2 client for one request on one connection: nghttp2 implements the protocol, a
/// Connection carries the bytes and has the deadline. Used by gRPC and H2PING checks. Loop thread
/// only.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/http/message.h"
#include "base/core/result.h"
#include "base/net/connection.h"
#include "base/run/loop.h"

struct nghttp2_session;

namespace conclave::api {

struct Http2Request {
  std::string scheme;  ///< "http" or "https".
  std::string authority;
  std::string path;
  std::vector<Header> headers;  ///< Names in lower case.
  std::string body;
};

struct Http2Response {
  int status = 0;
  /// Headers and trailers, with names in lower case. For a repeated name, the last value wins.
  std::map<std::string, std::string> headers;
  std::string body;
  /// The error code with which the server reset the stream; 0 if it ended normally.
  std::uint32_t reset = 0;
};

class Http2Client {
 public:
  /// `connection` must be established, with or without TLS. HTTP/2 starts at once, without an
  /// upgrade.
  explicit Http2Client(std::shared_ptr<Connection> connection);
  ~Http2Client();
  Http2Client(const Http2Client&) = delete;
  Http2Client& operator=(const Http2Client&) = delete;

  /// Sends a PING and returns when the server has acknowledged it. A client supports a single call
  /// of ping() or post(), and must outlive that call. Errors are worded as in Go.
  Task<Result<void>> ping();
  /// Fails if the response has more than 16 KiB of headers or 64 KiB of body.
  Task<Result<Http2Response>> post(Http2Request request);

 private:
  struct Exchange;
  /// Writes and reads until `done`, a member of exchange_, is true.
  Task<Result<void>> run_until(const bool* done);
  Task<Result<void>> flush();
  Result<void> receive(std::string_view bytes);

  struct Release {
    void operator()(nghttp2_session* session) const;
  };
  const std::shared_ptr<Connection> connection_;
  const std::unique_ptr<Exchange> exchange_;
  std::unique_ptr<nghttp2_session, Release> session_;
};

}  // namespace conclave::api
