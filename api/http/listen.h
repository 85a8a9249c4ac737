#pragma once

/// Options of listening sockets; listen_tcp() and listen_unix() are in server.h. Internal to
/// api/http.

namespace conclave::api {

/// Makes the socket non-blocking and, for TCP, turns off Nagle's delay and turns on keep-alive
/// probes. Accepted sockets inherit this, which saves system calls per connection. Also for
/// descriptors that systemd opened.
void prepare_listener(int descriptor);

/// From now on a TCP connection fails if its peer is silent for ten seconds. `sends`: also while
/// data is unacknowledged, when the kernel sends no keep-alive probes.
void watch_peer(int descriptor, bool sends);

}  // namespace conclave::api
