#pragma once

/// Every limit of the links between servers, with its unit in its name.

#include <cstdint>

#include "raft/core/options.h"

namespace conclave::raft {

struct PeerLinkOptions {
  /// A peer that acknowledges nothing, or accepts no data, for this long is disconnected and
  /// dialled again. Two election timeouts, see link_options_for().
  std::uint32_t silence_ms_max = 2'000;
  /// For name lookup, connection, TLS and hello.
  std::uint32_t dial_timeout_ms = 2'000;
  /// Time between attempts: doubles with each failure from the minimum to the maximum, and half of
  /// it is random. A peer that connects to us is dialled at once.
  std::uint32_t backoff_ms_min = 50;
  std::uint32_t backoff_ms_max = 2'000;
  /// Messages waiting for one peer. Beyond the limit, the oldest one in the same lane is dropped,
  /// as if lost on the way. The urgent lane has everything except entries and snapshots.
  std::uint32_t urgent_messages_max = 1'024;
  std::uint32_t bulk_messages_max = 1'024;
  std::uint64_t bulk_bytes_max = 32 << 20;
  /// Limit for one message: larger than any entry (daemon/core/replica/command_size.h) and any
  /// chunk of a snapshot. Releases up to 0.3.0 take 8 MiB.
  std::uint32_t frame_bytes_max = 16 << 20;
  /// Connections for snapshots, and those to servers that are not members, are closed when idle for
  /// this long.
  std::uint32_t idle_ms_max = 60'000;
  /// Links to servers, members or not. Messages to further servers are dropped.
  std::uint32_t links_max = 64;
};

/// The silence allowed depends on the election timeout.
constexpr PeerLinkOptions link_options_for(const Options& core) {
  PeerLinkOptions options;
  options.silence_ms_max = 2 * core.election_timeout_ticks_min * core.tick_ms;
  return options;
}

}  // namespace conclave::raft
