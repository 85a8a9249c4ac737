#pragma once

/// The server side of HTTP/2, on nghttp2. Each stream becomes an Exchange with a handler task of
/// its own. Loop thread only.
///
/// A stream is never refused after its handler has begun, because clients repeat refused requests.

#include <cstddef>
#include <cstdint>
#include <memory>

#include "api/http/exchange.h"
#include "api/http/multiplexer.h"
#include "base/run/loop.h"

namespace conclave::api {

/// Per connection. Locks and watches keep their streams for hours, so there may be many.
inline constexpr std::uint32_t http2_streams_max = 65'536;
/// Of one request's headers. A stream with more is reset.
inline constexpr std::size_t http2_header_bytes_max = 64 << 10;
/// Input that the handler has not taken yet. A stream with more is reset.
inline constexpr std::size_t http2_input_bytes_max = 8 << 20;
/// Input and output of all streams together. A connection with more is closed.
inline constexpr std::size_t http2_buffered_bytes_max = 256 << 20;
/// Every cancelled call is a reset. A connection that exceeds both limits is closed.
inline constexpr std::uint64_t http2_resets_burst = 100'000;
inline constexpr std::uint64_t http2_resets_per_second = 10'000;

/// Both references outlive the result.
std::unique_ptr<Multiplexer> make_http2_server(Loop& loop, const ExchangeHandler& handler,
                                               Multiplexer::Peer peer);

}  // namespace conclave::api
