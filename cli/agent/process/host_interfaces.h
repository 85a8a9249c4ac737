#pragma once

/// The IP addresses of this machine.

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

/// The IP address at which others reach this node: advertise_addr, or else bind_addr. If that is
/// 0.0.0.0, it is the machine's only private IPv4 address, or else its only other one; several are
/// an error that asks for a choice. Without any address it is the loopback address.
Result<std::string> advertised_address(const AgentConfig& config);

}  // namespace conclave::cli
