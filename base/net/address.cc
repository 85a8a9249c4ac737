#include "base/net/address.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>

#include "base/core/host_port.h"

namespace conclave {
namespace {

/// How much unsent data the kernel accepts. A heartbeat waits at most for this much.
constexpr int unsent_bytes_max = 128 * 1024;

}  // namespace

std::uint16_t port_of(const sockaddr_storage& address) {
  return address.ss_family == AF_INET6
             ? ntohs(reinterpret_cast<const sockaddr_in6&>(address).sin6_port)
             : ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port);
}

std::string_view ip_of(const sockaddr_storage& address) {
  if (address.ss_family == AF_INET) {
    const auto& in = reinterpret_cast<const sockaddr_in&>(address);
    return {reinterpret_cast<const char*>(&in.sin_addr), sizeof in.sin_addr};
  }
  const auto& in = reinterpret_cast<const sockaddr_in6&>(address);
  return {reinterpret_cast<const char*>(&in.sin6_addr), sizeof in.sin6_addr};
}

std::string address_text(const sockaddr_storage& address) {
  char text[INET6_ADDRSTRLEN] = "";
  if (address.ss_family == AF_INET) {
    const auto& in = reinterpret_cast<const sockaddr_in&>(address);
    inet_ntop(AF_INET, &in.sin_addr, text, sizeof text);
  } else if (address.ss_family == AF_INET6) {
    const auto& in = reinterpret_cast<const sockaddr_in6&>(address);
    if (IN6_IS_ADDR_V4MAPPED(&in.sin6_addr)) {
      inet_ntop(AF_INET, &in.sin6_addr.s6_addr[12], text, sizeof text);
    } else {
      inet_ntop(AF_INET6, &in.sin6_addr, text, sizeof text);
    }
  }
  return text;
}

std::string peer_text(StreamSocket& socket) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  if (::getpeername(socket.native_handle(), reinterpret_cast<sockaddr*>(&address), &size) != 0) {
    return "";
  }
  const std::string host = address_text(address);
  return host.empty() ? "" : join_host_port(host, port_of(address));
}

StreamSocket adopt_socket(Loop& loop, Descriptor accepted, const sockaddr_storage& peer) {
  StreamSocket socket(loop.executor());
  boost::system::error_code error;
  socket.assign({peer.ss_family, IPPROTO_TCP}, accepted.get(), error);
  if (error) return socket;
  accepted.release();
  socket.non_blocking(true, error);
  return socket;
}

void set_socket_option(int descriptor, int level, int option, int value) {
  ::setsockopt(descriptor, level, option, &value, sizeof value);
}

void set_keep_alive(int descriptor, KeepAlive timing) {
  set_socket_option(descriptor, IPPROTO_TCP, TCP_KEEPIDLE, timing.idle_s);
  set_socket_option(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, timing.interval_s);
  set_socket_option(descriptor, IPPROTO_TCP, TCP_KEEPCNT, timing.probes);
}

void watch_peer(int descriptor, bool sends) {
  constexpr KeepAlive timing{.idle_s = 4, .interval_s = 2, .probes = 3};
  constexpr int silence_ms = (timing.idle_s + timing.probes * timing.interval_s) * 1000;
  set_keep_alive(descriptor, timing);
  if (sends) set_socket_option(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, silence_ms);
}

void set_link_options(StreamSocket& socket, Nanos silence_max) {
  const int descriptor = socket.native_handle();
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(silence_max).count();
  const int seconds = static_cast<int>(std::max<std::int64_t>(1, ms / 3'000));
  set_socket_option(descriptor, IPPROTO_TCP, TCP_NODELAY, 1);
  set_socket_option(descriptor, IPPROTO_TCP, TCP_NOTSENT_LOWAT, unsent_bytes_max);
  set_socket_option(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(ms));
  set_socket_option(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_keep_alive(descriptor, {.idle_s = seconds, .interval_s = seconds, .probes = 3});
}

}  // namespace conclave
