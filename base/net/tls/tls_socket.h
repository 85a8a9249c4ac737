#pragma once

/// TLS on a connected non-blocking socket, for owners that wait by themselves: nothing here waits.
/// Once a call has moved nothing, call it again with the same bytes when the socket is ready.
/// OpenSSL's own buffers exist only while a record is incomplete, except those of a few sockets in
/// use, which save the time to make them for each record. Loop thread only.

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
  /// The socket stays its owner's, who does not use this object after closing it.
  TlsSocket(TlsContext::Session session, int descriptor);
  ~TlsSocket();
  TlsSocket(const TlsSocket&) = delete;
  TlsSocket& operator=(const TlsSocket&) = delete;

  enum class Handshake : std::uint8_t { done, wants_to_read, wants_to_write, failed };
  Handshake shake_hands();
  /// The handshake failed because the client began in the clear, as with http:// to this port.
  bool was_asked_in_the_clear() const;
  /// The handshake failed for another reason: "remote error: tls: bad certificate".
  std::string failure() const;
  /// Subject of the client's certificate, which the handshake has verified, as RFC 2253 writes it:
  /// "CN=web,O=shop"; "" = it has shown none.
  std::string peer_subject() const;

  /// How many bytes were there; 0: none yet. nullopt: the connection has ended. `into` has room for
  /// a record (16 KiB).
  std::optional<std::size_t> read(std::span<char> into);
  /// Another read() is worthwhile now, whatever the socket says.
  bool has_more() const { return has_more_; }
  /// How many bytes of the two were taken; 0: none yet. nullopt: the connection has ended.
  std::optional<std::size_t> write(std::string_view first, std::string_view second);
  /// It is not in use for now: gives its buffers back.
  void rest();
  /// TLS's closing message, if it can be sent at once.
  void say_goodbye();

 private:
  void keep_buffers();

  TlsContext::Session session_;
  SocketBio bio_;
  bool has_more_ = false;
  bool keeps_buffers_ = false;
};

}  // namespace conclave
