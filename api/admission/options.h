#pragma once

/// The settings `limits.request_limits` and `limits.overload_delay`.

#include <cstdint>

#include "base/core/duration.h"

namespace conclave::api {

enum class LimitMode : std::uint8_t {
  disabled,
  permissive,  ///< Requests over a limit are counted, but still served.
  enforcing
};

/// Requests per second; 0 = no limit.
struct RequestRates {
  double reads = 0;
  double writes = 0;
};

struct RequestLimitOptions {
  LimitMode mode = LimitMode::disabled;
  RequestRates all;
  RequestRates address;  ///< Per client: an IPv4 address or an IPv6 /64.
  RequestRates token;    ///< Per token.
  /// The queueing delay at which load shedding begins, whatever the mode.
  Nanos overload_delay = std::chrono::seconds(3);
};

}  // namespace conclave::api
