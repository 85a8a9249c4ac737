#include "api/rpc/rpc_frame.h"

#include <algorithm>
#include <array>

#include "base/core/assert.h"
#include "base/core/bytes.h"
#include "base/net/frame.h"

namespace conclave::api {
namespace {

/// ErrorCodes by their number on the wire, from 1 on; only ever added.
constexpr std::array wire_codes = {
    ErrorCode::bad_request, ErrorCode::denied,    ErrorCode::not_found,
    ErrorCode::not_allowed, ErrorCode::too_large, ErrorCode::too_many,
    ErrorCode::failed,      ErrorCode::no_leader, ErrorCode::unknown_outcome,
    ErrorCode::unavailable, ErrorCode::io,        ErrorCode::corrupt,
    ErrorCode::exists,      ErrorCode::conflict,
};

/// Added to an error's code if a byte with its Reason follows.
constexpr std::uint8_t reason_follows = 0x80;

std::uint8_t wire_code(ErrorCode code) {
  const auto at = std::ranges::find(wire_codes, code);
  CONCLAVE_ASSERT_WHY(at != wire_codes.end(), "every error code must have a wire number");
  return static_cast<std::uint8_t>(at - wire_codes.begin() + 1);
}

ErrorCode error_code(std::uint8_t number) {
  return number >= 1 && number <= wire_codes.size() ? wire_codes[number - 1u] : ErrorCode::failed;
}

bool has_id(RpcFrameKind kind) { return kind != RpcFrameKind::ping && kind != RpcFrameKind::pong; }

/// True if the frame announces the size of a body and begins it.
bool begins_body(RpcFrameKind kind) {
  return kind == RpcFrameKind::call || kind == RpcFrameKind::reply;
}

bool has_size(RpcFrameKind kind) {
  return begins_body(kind) || kind == RpcFrameKind::head || kind == RpcFrameKind::window;
}

bool has_bytes(RpcFrameKind kind) {
  return begins_body(kind) || kind == RpcFrameKind::more || kind == RpcFrameKind::error ||
         kind == RpcFrameKind::head;
}

/// True if a sender would make such a frame.
bool is_sound(const RpcFrame& frame) {
  if (begins_body(frame.kind)) {
    return frame.bytes.size() <= frame.size && (frame.size == 0 || !frame.bytes.empty());
  }
  if (frame.kind == RpcFrameKind::more) return !frame.bytes.empty();
  if (frame.kind == RpcFrameKind::window && frame.size == 0) return false;
  return has_bytes(frame.kind) || frame.bytes.empty();
}

}  // namespace

void append_rpc_frame(std::string& out, const RpcFrame& frame) {
  const std::size_t begin = begin_frame(out);
  append_u8(out, static_cast<std::uint8_t>(frame.kind));
  if (has_id(frame.kind)) append_varint(out, frame.id);
  if (frame.kind == RpcFrameKind::call) append_u8(out, static_cast<std::uint8_t>(frame.method));
  if (has_size(frame.kind)) append_varint(out, frame.size);
  if (frame.kind == RpcFrameKind::error) {
    const bool has_reason = frame.reason != Reason::none;
    append_u8(out, wire_code(frame.code) | (has_reason ? reason_follows : 0));
    if (has_reason) append_u8(out, std::to_underlying(frame.reason));
  }
  if (has_bytes(frame.kind)) out.append(frame.bytes);
  seal_frame(out, begin, 0);
}

Result<RpcFrame> decode_rpc_frame(std::string_view body) {
  ByteReader in(body);
  const std::uint8_t kind = in.u8();
  if (kind < 1 || kind > static_cast<std::uint8_t>(RpcFrameKind::window)) {
    return fail(ErrorCode::corrupt, "the peer sent a frame of unknown type");
  }
  RpcFrame frame{.kind = static_cast<RpcFrameKind>(kind)};
  if (has_id(frame.kind)) frame.id = in.varint();
  if (frame.kind == RpcFrameKind::call) frame.method = static_cast<RpcMethod>(in.u8());
  if (has_size(frame.kind)) frame.size = in.varint();
  if (frame.kind == RpcFrameKind::error) {
    const std::uint8_t code = in.u8();
    frame.code = error_code(code % reason_follows);
    if (code >= reason_follows) frame.reason = static_cast<Reason>(in.u8());
  }
  frame.bytes = in.rest();
  if (!in.ok() || !is_sound(frame)) {
    return fail(ErrorCode::corrupt, "the peer sent a malformed frame");
  }
  return frame;
}

}  // namespace conclave::api
