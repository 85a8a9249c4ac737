#pragma once

/// The IP addresses of this machine.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "cli/agent/config/agent_config.h"
#include "cli/agent/sockaddr/interfaces.h"

namespace conclave::cli {

/// The current IP addresses of all interfaces, in the kernel's order.
sockaddr::Interfaces host_interfaces();

/// The interface of the default route in a text in the format of /proc/net/route; "" if there is
/// none. Of several routes the one with the smallest metric counts.
std::string default_interface(std::string_view route_table);
/// Like default_interface(), for the format of /proc/net/ipv6_route.
std::string default_interface_v6(std::string_view route_table);

/// The IP address at which others reach this node: advertise_addr, or else bind_addr. If that is a
/// wildcard, it is one of the machine's addresses, with IPv4 before IPv6 (advertise.h). Without any
/// address it is the loopback address. A host of `cluster init` or `cluster join` follows the
/// interface of its last start instead, and at its first start the route to its servers.
Result<std::string> advertised_address(const AgentConfig& config);

enum class AddressOrigin : std::uint8_t {
  detected,
  cluster_file,  ///< Setup writes only addresses that the host has.
  configured,    ///< It may be that of a NAT gateway.
};
bool host_has_address(const std::string& address);
AddressOrigin address_origin(const AgentConfig& config);
/// If the host should have `address` and does not, returns that address and the remedy; else "".
std::string address_problem(AddressOrigin origin, const std::string& address);

}  // namespace conclave::cli
