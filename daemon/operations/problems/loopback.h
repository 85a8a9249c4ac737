#pragma once

#include <string>
#include <string_view>

#include "base/core/host_port.h"

namespace conclave::daemon::problems {

/// Whether other hosts cannot reach `address`, which is "host" or "host:port".
inline bool is_loopback_address(std::string_view address) {
  const std::string host = split_host_port(address).value_or(HostPort{std::string(address)}).host;
  const bool is_ip = host == "::1" || host.find_first_not_of("0123456789.") == std::string::npos;
  return host == "localhost" || (is_ip && is_loopback(host));
}

}  // namespace conclave::daemon::problems
