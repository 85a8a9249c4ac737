#pragma once

/// Rate limit settings: the configuration key `limits.request_limits`.

#include <cstdint>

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
};

}  // namespace conclave::api
