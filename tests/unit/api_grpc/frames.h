#pragma once

/// The bytes that a client sends, made without nghttp2 (RFC 9113, RFC 7541).

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/bytes.h"

namespace conclave::api {

enum class FrameType : std::uint8_t {
  data = 0,
  headers = 1,
  reset = 3,
  settings = 4,
  ping = 6,
  goaway = 7,
  window_update = 8,
  continuation = 9,
};
inline constexpr std::uint8_t end_stream = 1;
inline constexpr std::uint8_t end_headers = 4;
inline constexpr std::size_t frame_bytes_max = 16 << 10;

inline std::string four_bytes(std::size_t number) {
  std::string bytes;
  append_u32_be(bytes, static_cast<std::uint32_t>(number));
  return bytes;
}

inline std::string grpc_frame(std::string_view message, bool is_compressed = false) {
  return (is_compressed ? '\1' : '\0') + four_bytes(message.size()) + std::string(message);
}

inline std::string http2_frame(FrameType type, std::uint8_t flags, std::uint32_t stream,
                               std::string_view payload) {
  return four_bytes(payload.size()).substr(1) + static_cast<char>(type) + static_cast<char>(flags) +
         four_bytes(stream) + std::string(payload);
}

inline std::string http2_preface() {
  return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(FrameType::settings, 0, 0, "");
}

/// A literal that is not indexed.
inline std::string header_field(std::string_view name, std::string_view value) {
  std::string field(1, '\0');
  for (const std::string_view text : {name, value}) {
    field += static_cast<char>(text.size() < 127 ? text.size() : 127);
    if (text.size() >= 127) append_varint(field, text.size() - 127);
    field += text;
  }
  return field;
}

/// The headers of a POST, in as many frames as they need.
inline std::string post_headers(std::uint32_t stream, std::string_view path,
                                const std::string& more_fields = "") {
  const std::string block = header_field(":method", "POST") + header_field(":scheme", "http") +
                            header_field(":authority", "here") + header_field(":path", path) +
                            more_fields;
  std::string frames;
  for (std::size_t at = 0; at < block.size(); at += frame_bytes_max) {
    frames += http2_frame(at == 0 ? FrameType::headers : FrameType::continuation,
                          at + frame_bytes_max >= block.size() ? end_headers : 0, stream,
                          std::string_view(block).substr(at, frame_bytes_max));
  }
  return frames;
}

}  // namespace conclave::api
