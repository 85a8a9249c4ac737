#pragma once

/// What carries one connection of the HTTP server. Whether that is TCP, a UNIX socket or TLS on
/// either is known here and nowhere else in api/http. Nothing blocks: what cannot be done now is
/// tried again after a wait. Loop thread only. Internal to api/http.

#include <boost/asio/async_result.hpp>
#include <boost/system/error_code.hpp>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "api/http/readiness.h"
#include "base/net/tls/listener_tls.h"
#include "base/net/tls/tls_socket.h"
#include "base/run/loop.h"

namespace conclave::api {

class Transport {
 public:
  /// An accepted non-blocking socket, from now on the transport's. `tls`: nullptr = in the clear.
  Transport(Readiness& readiness, int descriptor, const ListenerTls* tls = nullptr);

  int descriptor() const { return socket_.descriptor(); }
  bool is_encrypted() const { return tls_ != nullptr; }
  /// Subject of the client's certificate, once shake_hands() is done; "" = it has shown none.
  std::string_view client_certificate() const {
    return tls_ == nullptr ? std::string_view() : tls_->client_certificate;
  }
  /// One step of TLS's handshake, which comes before all else. After `failed` the client has been
  /// told why, and should be given time to read it. `client`: who that is, for the log.
  TlsSocket::Handshake shake_hands(const std::string& client);

  /// How many bytes were there; 0: none yet. nullopt: the connection has ended.
  std::optional<std::size_t> read(std::span<char> into);
  /// How many bytes of the two were taken; 0: none yet. nullopt: the connection has ended.
  std::optional<std::size_t> write(std::string_view first, std::string_view second);

  /// Awaited, or with a callback: until read() or write() is worth another try. An error_code: the
  /// connection has been closed, or stop_waiting() was called.
  template <class Token>
  auto wait_to_read(Token&& token) {
    return boost::asio::async_initiate<Token, void(boost::system::error_code)>(
        [](auto handler, ReadySocket* socket) { socket->wait_to_read(std::move(handler)); }, token,
        &socket_);
  }
  template <class Token>
  auto wait_to_write(Token&& token) {
    return boost::asio::async_initiate<Token, void(boost::system::error_code)>(
        [](auto handler, ReadySocket* socket) { socket->wait_to_write(std::move(handler)); }, token,
        &socket_);
  }
  void stop_waiting();
  /// It is not in use for now: gives back what only saves time.
  void rest() {
    if (tls_ != nullptr) tls_->socket.rest();
  }

  /// Something has come that read() has not given yet.
  bool has_input();
  /// Tells the client that nothing more will come; what it sends is still read.
  void end_output();
  void close();

 private:
  struct Encryption {
    TlsSocket socket;
    std::string client_certificate{};
  };

  ReadySocket socket_;
  std::unique_ptr<Encryption> tls_;
};

}  // namespace conclave::api
