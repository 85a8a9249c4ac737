#pragma once

/// IP addresses and networks as numbers. Pure.

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace conclave::cli::sockaddr {

/// Big-endian. An IPv4 address is in the last four bytes; the others are 0.
struct IpAddress {
  std::array<std::uint8_t, 16> bytes{};
  bool v6 = false;

  static std::optional<IpAddress> parse(std::string_view text);
  std::string text() const;
  int width() const { return v6 ? 128 : 32; }  ///< In bits.

  friend auto operator<=>(const IpAddress&, const IpAddress&) = default;
};

/// An address and the number of its leading bits that identify the network.
struct Network {
  IpAddress address;
  int prefix = 0;

  /// Parses "10.0.0.0/8", or a single address.
  static std::optional<Network> parse(std::string_view text);
  /// "10.1.2.3/24"; a single address has no prefix.
  std::string text() const;

  IpAddress mask() const;   ///< 255.255.255.0
  IpAddress first() const;  ///< The network's own address.
  IpAddress last() const;   ///< The broadcast address in IPv4.
  bool contains(const IpAddress& other) const;
};

/// Both wrap around at the width of the address.
IpAddress add(IpAddress address, std::uint64_t amount);
IpAddress subtract(IpAddress address, std::uint64_t amount);

}  // namespace conclave::cli::sockaddr
