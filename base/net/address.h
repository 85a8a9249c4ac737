#pragma once

/// Addresses of peers as text, and the options of the sockets that lead to them.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/net/tls/tls_stream.h"
#include "base/run/file.h"

struct sockaddr_storage;

namespace conclave {

/// "192.0.2.1" or "2001:db8::1", also for IPv4 mapped into IPv6; "" for UNIX sockets.
std::string address_text(const sockaddr_storage& address);
/// The 4 or 16 bytes of an IP address, as a view into `address`.
std::string_view ip_of(const sockaddr_storage& address);
std::uint16_t port_of(const sockaddr_storage& address);
/// The peer's address: "192.0.2.1:8300", "[2001:db8::1]:8300"; "" if it has disconnected.
std::string peer_text(StreamSocket& socket);

/// Registers an accepted TCP socket with the loop. If that fails, the result is closed.
StreamSocket adopt_socket(Loop& loop, Descriptor accepted, const sockaddr_storage& peer);

/// Ignores errors, so use it only for options that the socket can work without.
void set_socket_option(int descriptor, int level, int option, int value);

struct KeepAlive {
  int idle_s;
  int interval_s;
  int probes;
};
/// Sets the timing of probes on a socket that has SO_KEEPALIVE.
void set_keep_alive(int descriptor, KeepAlive timing);

/// Makes an accepted TCP connection fail if its peer is silent for ten seconds. With `sends`, that
/// also holds while data is unacknowledged, when the kernel sends no keep-alive probes.
void watch_peer(int descriptor, bool sends);

/// For connections between nodes. Bytes are sent at once, and the kernel takes little in advance,
/// so that urgent messages can still overtake. A peer that acknowledges nothing for `silence_max`
/// is given up, by the kernel's timer for sent data and its probes for idle connections.
void set_link_options(StreamSocket& socket, Nanos silence_max);

}  // namespace conclave
