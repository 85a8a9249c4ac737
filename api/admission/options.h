#pragma once

/// Limits of requests as the configuration describes them: the key `limits.request_limits`.

#include <cstdint>

namespace conclave::api {

enum class LimitMode : std::uint8_t {
  disabled,
  permissive,  ///< What is over a limit is counted and answered.
  enforcing
};

/// Requests a second; 0 = no limit.
struct RequestRates {
  double reads = 0;
  double writes = 0;
};

struct RequestLimitOptions {
  LimitMode mode = LimitMode::disabled;
  RequestRates all;
  RequestRates address;  ///< Of each client: an IPv4 address or an IPv6 /64.
  RequestRates token;    ///< Of each token.
};

}  // namespace conclave::api
