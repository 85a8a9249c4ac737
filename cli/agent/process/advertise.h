#pragma once

/// Chooses the address that a node advertises if it listens on all of them. Pure.

#include <string>
#include <string_view>

#include "base/core/result.h"
#include "cli/agent/process/identity/last_address.h"
#include "cli/agent/sockaddr/interfaces.h"

namespace conclave::cli {

/// The host's only private IPv4 address, or else its only other one. Several are an error that asks
/// for a choice; none is "".
Result<std::string> choose_ipv4(const sockaddr::Interfaces& interfaces);

/// Hosts commonly have several IPv6 addresses, so this chooses one, and the same at every start. It
/// prefers a lasting address, then a private one, then the interface of the default route. "" if
/// there are only loopback and link-local addresses. `states` is the text of /proc/net/if_inet6.
std::string choose_ipv6(const sockaddr::Interfaces& interfaces, std::string_view states);

/// The last address if the host still has it. Otherwise its successor on the same interface, or
/// else in the same network. "" if there is none: other interfaces may not lead to the cluster.
std::string follow_address(const LastAddress& last, sockaddr::Interfaces interfaces,
                           std::string_view states);

}  // namespace conclave::cli
