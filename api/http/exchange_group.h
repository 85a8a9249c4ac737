#pragma once

/// What the exchanges of one HTTP/2 connection hold together, and which of them wait for room.
/// Exchange keeps it up to date. Loop thread only.

#include <cstddef>
#include <functional>
#include <list>

namespace conclave::api {

class Exchange;

/// Bytes, of one exchange or of a group.
struct ExchangeLoad {
  /// Unsent output that waits for the connection, and not for its own stream's window.
  std::size_t flowing = 0;
  std::size_t input = 0;
  /// The input of complete requests that will be answered without the client's help.
  std::size_t busy = 0;
  /// Granted to large requests that are still arriving.
  std::size_t reserved = 0;
};

struct ExchangeGroup {
  using Line = std::list<Exchange*>;

  /// A connection receives no further requests while it has so much input under way.
  static constexpr std::size_t busy_bytes_max = 16 << 20;
  /// Replaces that limit for a large holder of a memory budget that is spent.
  static constexpr std::size_t large_holder_busy_bytes_max = 64 << 10;

  std::size_t exchanges = 0;  ///< Includes the cancelled ones whose handlers still run.
  ExchangeLoad load;
  Line awaiting_output_room;
  Line awaiting_input_room;
  std::function<void()> on_less_busy;
};

}  // namespace conclave::api
