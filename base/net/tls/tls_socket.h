#pragma once

/// TLS on a connected non-blocking socket. No call blocks; the owner waits for readiness. If a call
/// transfers nothing, repeat it with the same bytes when the socket is ready. OpenSSL's buffers
/// exist only while a record is incomplete, except on a limited number of active sockets, which
/// keep them to avoid an allocation per record. Loop thread only.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/net/tls/socket_bio.h"
#include "base/net/tls/tls_context.h"

namespace conclave {

class TlsSocket {
 public:
  /// The caller still owns the socket, and must not use this object after closing the socket.
  TlsSocket(TlsContext::Session session, int descriptor);
  ~TlsSocket();
  TlsSocket(const TlsSocket&) = delete;
  TlsSocket& operator=(const TlsSocket&) = delete;

  enum class Handshake : std::uint8_t { done, wants_to_read, wants_to_write, failed };
  Handshake handshake();
  /// True if the handshake failed because the client sent plaintext, such as http:// to this port.
  bool was_asked_in_the_clear() const;
  /// The reason for any other handshake failure: "remote error: tls: bad certificate".
  std::string failure() const;
  /// Subject of the client's verified certificate in RFC 2253 format: "CN=web,O=shop"; "" = no
  /// certificate.
  std::string peer_subject() const;

  /// Returns the bytes read; 0 = would block; nullopt = the connection has ended. `into` must have
  /// room for a record (16 KiB).
  std::optional<std::size_t> read(std::span<char> into);
  /// True if read() may return more data even though the socket is not readable.
  bool has_more() const { return has_more_; }
  /// Writes both buffers. Returns the bytes written; 0 = would block; nullopt = the connection has
  /// ended.
  std::optional<std::size_t> write(std::string_view first, std::string_view second);
  /// Releases the buffers of an idle connection.
  void rest();
  /// Sends close_notify, if that is possible without blocking.
  void say_goodbye();

 private:
  void keep_buffers();

  TlsContext::Session session_;
  SocketBio bio_;
  bool has_more_ = false;
  bool keeps_buffers_ = false;
};

}  // namespace conclave
