#include "daemon/zookeeper/server/client_socket.h"

#include <utility>

#include "api/zookeeper/subject.h"
#include "daemon/zookeeper/server/port.h"
#include "daemon/zookeeper/server/words.h"

namespace conclave::daemon::zookeeper {

ClientSocket::ClientSocket(Port& port, int descriptor, const std::string& address,
                           std::uint16_t client_port, const ListenerTls* tls)
    : port_(port),
      transport_(*port.readiness_, descriptor, tls),
      place_(address,
             static_cast<std::uint32_t>(port.connections_.options().connections_per_client_max),
             api::ClientPool::zookeeper),
      client_port_(client_port),
      accepted_at_(port.host_.now()) {}

/// Returns a callback that runs `step` when the transport is ready, or closes after an error.
auto ClientSocket::resuming(void (ClientSocket::*step)()) {
  return [weak = weak_from_this(), step](boost::system::error_code error) {
    const auto self = weak.lock();
    if (self && !self->is_closed_) (*self.*(error ? &ClientSocket::close : step))();
  };
}

void ClientSocket::start() {
  if (transport_.is_encrypted()) return transport_.wait_to_read(resuming(&ClientSocket::handshake));
  await_input();
}

void ClientSocket::handshake() {
  switch (transport_.handshake(address())) {
    case TlsSocket::Status::done:
      return read();
    case TlsSocket::Status::wants_to_read:
      return transport_.wait_to_read(resuming(&ClientSocket::handshake));
    case TlsSocket::Status::wants_to_write:
      return transport_.wait_to_write(resuming(&ClientSocket::handshake));
    case TlsSocket::Status::failed:
      port_.warn(address(), "its TLS handshake failed; the debug log has the reason");
      return close();
  }
}

void ClientSocket::await_input() {
  if (!std::exchange(awaits_input_, true)) transport_.wait_to_read(resuming(&ClientSocket::read));
}

void ClientSocket::read() {
  awaits_input_ = false;
  const auto size = transport_.read(port_.receive_buffer_);
  const std::string_view bytes(port_.receive_buffer_.data(), size.value_or(0));
  if (connection_ == nullptr) return size ? read_first_bytes(bytes) : close();
  if (!size) return connection_->end_input();
  if (!bytes.empty()) connection_->receive(bytes);
  if (connection_->wants_input()) await_input();
}

void ClientSocket::read_first_bytes(std::string_view bytes) {
  first_bytes_.append(bytes);
  if (first_bytes_.size() < word_bytes) return await_input();
  Client client = Client::at(address(), x509_id(transport_.client_certificate()));
  if (auto answer = answer_word(port_, client, first_bytes_.substr(0, word_bytes))) {
    sending_ = std::move(*answer);
    return write();
  }
  connection_ = port_.connections_.accept(std::move(client), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->make_progress();
  });
  connection_->receive(std::exchange(first_bytes_, {}));
  await_input();
}

void ClientSocket::make_progress() {
  if (connection_->is_closed()) return close();
  if (!awaits_room_) write();
  if (!is_closed_ && connection_->wants_input()) await_input();
}

void ClientSocket::write() {
  awaits_room_ = false;
  for (;;) {
    if (sent_ == sending_.size()) {
      if (connection_ == nullptr) return close();
      sent_ = 0;
      connection_->take_output(sending_);
      if (sending_.empty()) return;
    }
    const auto written = transport_.write(std::string_view(sending_).substr(sent_), {});
    if (!written) return close();
    if (*written == 0) break;
    sent_ += *written;
  }
  awaits_room_ = true;
  transport_.wait_to_write(resuming(&ClientSocket::write));
}

void ClientSocket::close() {
  if (std::exchange(is_closed_, true)) return;
  if (connection_ != nullptr) connection_->close();
  if (sent_ == sending_.size()) transport_.end_output();
  transport_.close();
  place_.leave();
  port_.sockets_.erase(shared_from_this());
}

}  // namespace conclave::daemon::zookeeper
