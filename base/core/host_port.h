#pragma once

/// Parses and formats host:port addresses. Pure: names are not resolved here.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace conclave {

struct HostPort {
  std::string host;  ///< Without brackets.
  std::uint16_t port = 0;

  friend bool operator==(const HostPort&, const HostPort&) = default;
};

/// Parses "host:port" or "[v6]:port" like Go's net.SplitHostPort; nullopt without a port.
std::optional<HostPort> split_host_port(std::string_view text);

/// "10.0.0.1:8300", "[::1]:8300". Brackets that `host` already has are kept.
std::string join_host_port(std::string_view host, std::int64_t port);

/// Returns true if `ip`, an address without port or brackets, is ::1 or begins with "127.".
bool is_loopback(std::string_view ip);

/// True for a host that getaddrinfo() would read as an IPv4 address although it is not written as
/// four decimal numbers: `8501`, `127.1`, `0x7f000001`, `010.0.0.1`. Such names are never resolved,
/// because the request would reach an unintended machine. This is the WHATWG URL rule ("ends in a
/// number"): no top-level domain is a number.
bool is_misspelt_address(std::string_view host);

/// Normalises an entry of a join list ("host", "host:port", "10.0.0.1", "[v6]", "[v6]:port" or a
/// bare IPv6 address) to "host:port" or "[v6]:port". Spaces around the text and its colon are
/// ignored. Anything else, including `provider=...` (cloud auto-join), fails with bad_request and a
/// message for the user.
Result<std::string> join_address(std::string_view text, std::int64_t default_port);

}  // namespace conclave
