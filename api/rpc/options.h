#pragma once

/// The limits of calls between nodes, the same on both sides.

#include <cstdint>

#include "base/core/thresholds.h"

namespace conclave::api {

struct RpcOptions {
  /// After this long without receiving anything, the caller considers a connection dead and its
  /// calls fail; it pings after half of the time. The called side waits three times as long.
  std::uint32_t silence_ms_max = 5'000;
  /// For name lookup, connection, TLS and hello.
  std::uint32_t dial_timeout_ms = 5'000;
  /// A connection without calls is closed by the caller.
  std::int64_t idle_ms_max = thresholds.idle_connection / std::chrono::milliseconds(1);
  /// Of a request or a reply; ErrorCode::too_large beyond.
  std::uint64_t body_bytes_max = 64 << 20;
  /// Calls under way on one connection; ErrorCode::too_many beyond. An agent's clients get less
  /// than two thirds of them (agent/link/forward.cc), so that its own calls and renewals have room.
  std::uint64_t calls_max = 4 * thresholds.rpc_calls;
  /// Bodies that wait to be sent on one connection, or have arrived in part. Beyond that, calls
  /// fail with ErrorCode::too_many and replies become ErrorCode::unavailable.
  std::uint64_t queued_bytes_max = 128 << 20;
  /// With more than this waiting to be sent to a caller, nothing more is read from it, and no body
  /// after a reply goes on.
  std::uint64_t unread_bytes_max = 8 << 20;
  /// Addresses that the client is connected to at once; ErrorCode::too_many beyond.
  std::uint32_t addresses_max = 256;
};

}  // namespace conclave::api
