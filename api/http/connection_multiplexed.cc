#include "api/http/connection.h"

#include <cstddef>
#include <string_view>
#include <utility>

#include "api/http/server_state.h"

namespace conclave::api {
namespace {

/// No method of HTTP/1.1 begins like this (RFC 9113, 3.4).
constexpr std::string_view preface_beginning = "PRI ";
/// Sent in one go before other connections get their turn.
constexpr std::size_t flush_bytes_max = 1 << 20;

}  // namespace

Task<void> Connection::multiplex_if_asked() {
  while (!closed_ && input_.size() < preface_beginning.size()) {
    const auto [error] = co_await transport_.wait_to_read(as_result);
    if (error) co_return close();
    input_.append(receive());
  }
  if (closed_ || !input_.starts_with(preface_beginning)) co_return;
  enter(Phase::multiplexed, server_->clock.boot_now());
  multiplexer_ =
      server_->handler.multiplex({.address = client_.address(),
                                  .certificate = std::string(transport_.client_certificate()),
                                  .want_write = [this] { flush_soon(); },
                                  .connection = share_});
  if (server_->stopping) multiplexer_->stop();
  for (bool is_valid = multiplexer_->receive(std::exchange(input_, {})); is_valid;) {
    const auto [error] = co_await transport_.wait_to_read(as_result);
    const std::string_view fresh = error ? std::string_view() : receive();
    if (error || closed_) co_return close();
    is_valid = fresh.empty() || multiplexer_->receive(fresh);
  }
  // It may have said why.
  if (const std::string_view last = multiplexer_->output(); !last.empty())
    transport_.write(last, {});
  close();
}

void Connection::flush_soon() {
  if (closed_ || is_flush_due_) return;
  is_flush_due_ = true;
  server_->loop.at_end_of_iteration([self = shared_from_this()] { self->flush_multiplexer(); });
}

void Connection::flush_multiplexer() {
  is_flush_due_ = false;
  for (std::size_t flushed = 0; !closed_;) {
    if (flushed >= flush_bytes_max) return flush_soon();
    const std::string_view bytes = multiplexer_->output();
    if (bytes.empty()) return multiplexer_->is_done() ? close() : void();
    const std::optional<std::size_t> sent = transport_.write(bytes, {});
    if (!sent) return close();
    if (*sent == 0) {
      is_flush_due_ = true;
      return transport_.wait_to_write([weak = weak_from_this()](boost::system::error_code error) {
        if (const auto self = weak.lock(); self && !error) self->flush_multiplexer();
      });
    }
    share_->note_sent(*sent);
    multiplexer_->sent(*sent);
    flushed += *sent;
  }
}

}  // namespace conclave::api
