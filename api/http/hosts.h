#pragma once

/// Matches hosts against address ranges and domains.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace conclave::api {

/// An IPv4 or IPv6 address range, "10.0.0.0/8" or "fd00::/8".
struct AddressRange {
  std::array<std::uint8_t, 16> network{};
  std::uint32_t prefix_bits = 0;
  bool v6 = false;

  /// False for text that is not an address.
  bool contains(const std::string& address) const;
};

Result<AddressRange> parse_address_range(const std::string& text);

/// True for an IPv4 or IPv6 address without brackets.
bool is_ip_address(const std::string& text);

/// True if `name` is `domain` or one of its subdomains. Both arguments must be lower case.
bool is_name_below(std::string_view name, std::string_view domain);

}  // namespace conclave::api
