#pragma once

/// Connects to the first of a host's addresses that answers (RFC 8305, "Happy Eyeballs"). An
/// attempt starts when the one before it has failed or has been pending for `attempt_delay`, and
/// earlier attempts go on. Loop thread only.

#include <boost/asio/generic/stream_protocol.hpp>
#include <string>
#include <vector>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/run/file.h"
#include "base/run/loop.h"
#include "base/run/sleep.h"

namespace conclave {

using StreamEndpoint = boost::asio::generic::stream_protocol::endpoint;

inline constexpr Nanos attempt_delay = std::chrono::milliseconds(250);

/// Alternates between the address families, beginning with that of the first endpoint. The order
/// within a family stays.
std::vector<StreamEndpoint> interleave_families(std::vector<StreamEndpoint> endpoints);

struct ConnectOutcome {
  Descriptor socket{};  ///< Non-blocking, and not registered with the loop. Empty after a failure.
  /// The endpoint that answered. After a failure, the first that was still pending, or else the
  /// first.
  StreamEndpoint endpoint{};
  int error = 0;            ///< That endpoint's errno.
  bool timed_out = false;   ///< The deadline has passed.
  bool has_waited = false;  ///< `timer` is armed.
};

/// Tries `endpoints`, of which there is at least one, in order. If it has to wait, it sets `timer`
/// to `deadline` (Clock::boot_now()); cancelling the timer ends all attempts with ECANCELED.
Task<ConnectOutcome> connect_to_first(Loop* loop, std::vector<StreamEndpoint> endpoints,
                                      Nanos deadline, Timer* timer);

/// Returns whether the kernel at "ip:port" accepts or refuses a connection. It makes a new attempt
/// for each `attempt_delay` in `time`, so neither TCP's backoff nor a stall of this loop reduces
/// their number. The handshake is not completed, so the listening process does not wake up.
/// Fails if this host cannot send, which says nothing about the other one.
Task<Result<bool>> probe_kernel(Loop* loop, std::string address, Nanos time);

}  // namespace conclave
