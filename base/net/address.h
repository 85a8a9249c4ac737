#pragma once

/// Addresses of peers as text, and the options of the sockets that lead to them.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/net/tls/tls_stream.h"

struct sockaddr_storage;

namespace conclave {

/// "192.0.2.1" or "2001:db8::1", also for IPv4 mapped into IPv6; "" for UNIX sockets.
std::string address_text(const sockaddr_storage& address);
/// The peer's address: "192.0.2.1:8300", "[2001:db8::1]:8300"; "" if it has disconnected.
std::string peer_text(StreamSocket& socket);

/// For connections between nodes. Bytes are sent at once, and the kernel takes little in advance,
/// so that urgent messages can still overtake. A peer that acknowledges nothing for `silence_max`
/// is given up, by the kernel's timer for sent data and its probes for idle connections.
void set_link_options(StreamSocket& socket, Nanos silence_max);

}  // namespace conclave
