#pragma once

/// Parses one response for the client. We do not use Beast here: health checks have to understand
/// services that do not keep to RFC 9112. This parser accepts what Go's net/http accepts: lines
/// ending in LF, a missing reason phrase, folded headers, Content-Length together with chunks,
/// blanks after a chunk's size, informational responses first. Internal to api/http.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "api/http/client.h"

namespace conclave::api {

class ResponseParser {
 public:
  enum class State : std::uint8_t { more, complete, failed };

  /// `no_body`: the request was a HEAD. `sink`, if there is one, gets the body of a 200.
  ResponseParser(std::uint64_t body_bytes_max, bool no_body,
                 std::function<Result<void>(std::string_view)> sink = {});

  /// Drops all but the last `bytes` of the body while it arrives.
  void keep_only_tail(std::uint64_t bytes) { tail_bytes_ = bytes; }

  /// Parses the bytes that arrived and keeps what is incomplete.
  State feed(std::string_view bytes);
  /// The server closed the connection, which is how some bodies end.
  State end();

  /// Status and headers are complete; errors from now on concern the body.
  bool head_done() const { return part_ > Part::headers; }
  bool got_some() const { return got_some_; }
  ClientResponse& response() { return response_; }
  /// Why it failed, in Go's words.
  const std::string& reason() const { return reason_; }

 private:
  enum class Part : std::uint8_t {
    status,
    headers,
    body,         ///< `left_` bytes of it.
    body_to_end,  ///< Until the server closes.
    chunk_size,
    chunk,      ///< `left_` bytes of it.
    chunk_end,  ///< The line end behind a chunk.
    trailers,
    done,
  };

  bool take(std::string_view& input);
  bool take_line(std::string_view& input);
  bool take_body(std::string_view& input);
  void read_status(std::string_view line);
  void read_header(std::string_view line);
  void read_chunk_size(std::string_view line);
  void end_head();
  void expect_body();
  void keep(std::string_view bytes);
  void refuse(std::string reason) { reason_ = std::move(reason); }

  const std::uint64_t body_bytes_max_;
  const bool no_body_;
  const std::function<Result<void>(std::string_view)> sink_;
  ClientResponse response_;
  Part part_ = Part::status;
  bool got_some_ = false;
  bool knows_chunks_ = true;  ///< HTTP/1.0 does not.
  std::uint64_t left_ = 0;
  std::uint64_t body_bytes_ = 0;
  std::uint64_t tail_bytes_ = ~0ull;
  std::size_t head_bytes_ = 0;  ///< Of all heads and trailers.
  std::string input_;           ///< What could not be used yet.
  std::string reason_;          ///< "" = nothing is wrong.
};

}  // namespace conclave::api
