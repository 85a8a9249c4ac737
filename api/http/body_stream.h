#pragma once

/// Streamed bodies that are not read by the connection whose handler made them, or seldom have
/// something to say.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "api/http/message.h"
#include "base/run/loop.h"

namespace conclave::api {

/// A body without an end, which tells of what happens. Its next() waits for that, and when there is
/// much to tell, it lets others have their turn: so its connection may send a piece at once.
class LiveStream : public BodyStream {
 public:
  std::optional<std::uint64_t> length() const final { return std::nullopt; }
};

/// The response of a handler on `home`, for another loop: its body is made there and read here,
/// piece by piece. `home` is there until the body has been destroyed or told client_gone(), which
/// is the last that it hears.
Response from_loop(Loop& home, Response response);

/// What whole_response() keeps in memory.
inline constexpr std::size_t whole_body_bytes_max = std::size_t{48} << 20;

/// The response with its body in one piece, for somebody who can do nothing with part of it. A 500
/// says when it breaks off, or is too long: an endless one always is.
Task<Response> whole_response(Response response);
/// The same if its length is known and no more than `bytes_max`; else it stays as it is.
Task<Response> whole_if_short(Response response, std::uint64_t bytes_max);

}  // namespace conclave::api
