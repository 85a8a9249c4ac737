#pragma once

/// An agent of a secured cluster serves HTTP on a UNIX socket in its data directory. A client of
/// that socket may look after the node without a token (docs/operate/security.md).

#include <string>
#include <string_view>

namespace conclave::api {

inline constexpr std::string_view host_socket_file = "agent/host.sock";

/// The socket's path through a descriptor of the data directory, whose own path may be too long
/// for a socket's address.
inline std::string host_socket_path(int data_dir) {
  return "/proc/self/fd/" + std::to_string(data_dir) + "/" + std::string(host_socket_file);
}

}  // namespace conclave::api
