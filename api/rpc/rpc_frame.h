#pragma once

/// What the frames of an RPC connection say (docs/internals/protocol.md section 4). Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "api/rpc/rpc.h"
#include "base/core/result.h"

namespace conclave::api {

/// Numbers are part of the protocol: only ever added.
enum class RpcFrameKind : std::uint8_t {
  call = 1,    ///< Id, method, size of the request, its first piece.
  more = 2,    ///< Id, the next piece of a request or reply.
  reply = 3,   ///< Id, size of the reply, its first piece.
  error = 4,   ///< Id, code, sentence.
  cancel = 5,  ///< Id: nobody waits for the reply any more.
  ping = 6,
  pong = 7,
  /// Id, length of the body (0 = unknown), reply. The body follows in `more` frames.
  head = 8,
  end = 9,      ///< Id: that body is complete. If it broke off, an error comes instead.
  window = 10,  ///< Id, number of bytes: the caller accepts so many more of that body.
};

/// Longer bodies are cut into pieces, between which those of other calls can be sent.
inline constexpr std::size_t rpc_piece_bytes_max = std::size_t{256} * 1024;
inline constexpr std::size_t rpc_frame_bytes_max = rpc_piece_bytes_max + 64;
/// How much of a body that follows a reply may be sent before the first window frame.
inline constexpr std::uint64_t rpc_window_bytes = std::uint64_t{256} * 1024;

/// No call has this ID. An error frame with it says that the called node is stopping, and a cancel
/// frame with it replies that no more calls follow. Nodes of 0.2.0 and earlier ignore both.
inline constexpr std::uint64_t rpc_goodbye_id = 0;

/// No call has this ID either. A cancel frame with it says that the caller can decode reasons.
/// Nodes before 0.4.0 ignore that frame.
inline constexpr std::uint64_t rpc_reads_reasons_id = UINT64_MAX;

struct RpcFrame {
  RpcFrameKind kind = RpcFrameKind::ping;
  std::uint64_t id = 0;    ///< Of the call; ascends on a connection, from 1.
  RpcMethod method{};      ///< call; possibly one that is not known here.
  std::uint64_t size = 0;  ///< Of the whole request, reply or body; or of the window.
  ErrorCode code = ErrorCode::failed;
  std::string_view bytes;  ///< A piece, or an error's sentence.
  Reason reason = Reason::none;
};

/// Appends a whole frame.
void append_rpc_frame(std::string& out, const RpcFrame& frame);
/// The body of a frame. ErrorCode::corrupt for anything that is not written like that; an error
/// code that is not known here is ErrorCode::failed.
Result<RpcFrame> decode_rpc_frame(std::string_view body);

}  // namespace conclave::api
