#pragma once

/// Finds the Docker engine's address and decodes the stream that carries a command's output.

#include <cstdint>
#include <string>
#include <string_view>

namespace conclave::agent {

/// "unix:///path" or "http://host:port", from DOCKER_HOST (unix:// or tcp://), or else Docker's
/// default socket.
std::string docker_engine();

/// Collects the tail of the output from the engine's frames: 1 byte for the stream, 3 zero bytes, a
/// 4-byte big-endian length, then the output. An unframed stream or an incomplete last frame is
/// treated as plain output.
class DockerOutput {
 public:
  explicit DockerOutput(std::uint64_t kept_max) : kept_max_(kept_max) {}
  void take(std::string_view bytes);
  /// The check output, formatted like that of a script check.
  std::string text() const;

 private:
  void keep(std::string_view output);

  const std::uint64_t kept_max_;
  std::string head_;        ///< The part of the next frame header received so far.
  std::uint64_t left_ = 0;  ///< Bytes missing from the current frame.
  bool plain_ = false;      ///< The stream has no frames.
  std::string tail_;        ///< Grows to twice kept_max_, so that it is rarely trimmed.
  std::uint64_t size_ = 0;
};

}  // namespace conclave::agent
