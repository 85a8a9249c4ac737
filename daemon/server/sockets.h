#pragma once

/// The listening sockets that a process hands to the loops that serve its clients.

#include <cstdint>
#include <memory>

#include "base/net/tls/listener_tls.h"

namespace conclave::daemon {

enum class Protocol : std::uint8_t { http, etcd, zookeeper, metrics, etcd_metrics, grpc };

/// One loop's descriptor of a listening socket, which its server owns later.
struct HttpSocket {
  int descriptor = -1;
  std::shared_ptr<const ListenerTls> tls;  ///< nullptr: HTTP in the clear.
  Protocol protocol = Protocol::http;
};

}  // namespace conclave::daemon
