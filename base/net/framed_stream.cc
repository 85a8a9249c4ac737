#include "base/net/framed_stream.h"

#include <sys/socket.h>

#include <boost/asio/buffer.hpp>
#include <cerrno>
#include <utility>

#include "base/core/assert.h"
#include "base/net/address.h"
#include "base/net/hello.h"
#include "base/net/tls/tls_error.h"
#include "base/run/file.h"

namespace conclave {

namespace asio = boost::asio;

namespace {

/// TLS writes are split, so that observe() sees progress.
constexpr std::size_t tls_piece_bytes = std::size_t{64} * 1024;
/// A buffer that grew beyond this is freed when there is nothing more to send.
constexpr std::size_t kept_buffer_bytes = 2 * write_bytes_goal;
/// Time for a refused peer to read the reason.
constexpr Nanos farewell = std::chrono::seconds(1);
constexpr std::size_t farewell_bytes_max = std::size_t{64} * 1024;

}  // namespace

std::shared_ptr<FramedStream> FramedStream::create(Loop& loop, StreamSocket socket,
                                                   std::shared_ptr<void> lease) {
  return std::make_shared<FramedStream>(Private{}, loop, std::move(socket), std::move(lease));
}

FramedStream::FramedStream(Private, Loop& loop, StreamSocket socket, std::shared_ptr<void> lease)
    : loop_(&loop),
      socket_(std::move(socket)),
      lease_(std::move(lease)),
      deadline_(loop.executor()),
      peer_(peer_text(socket_)),
      buffer_(hello_bytes_max) {}

FramedStream::~FramedStream() = default;

void FramedStream::move_to(Loop& other) {
  CONCLAVE_ASSERT(!pumping_ && !writing_);
  boost::system::error_code error;
  const auto protocol = socket_.local_endpoint(error).protocol();
  Descriptor descriptor(socket_.release(error));
  socket_ = StreamSocket(other.executor());
  if (descriptor) socket_.assign(protocol, descriptor.get(), error);
  if (!socket_.is_open()) close("the connection cannot be moved to another thread");
  if (socket_.is_open()) descriptor.release();
  deadline_ = Timer(other.executor());
  lease_ = std::shared_ptr<void>(nullptr, [home = loop_, lease = lease_](void*) mutable {
    home->post([released = std::move(lease)] {});
  });
  loop_ = &other;
}

void FramedStream::set_silence_max(Nanos silence_max) { set_link_options(socket_, silence_max); }

void FramedStream::set_deadline(Nanos from_now) {
  deadline_.expires_after(from_now);
  deadline_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
    if (const auto self = weak.lock(); self && !error) self->close("i/o timeout");
  });
}

void FramedStream::lift_deadline() { deadline_.cancel(); }

Task<Result<void>> FramedStream::start_tls(NodeTls tls, bool server) {
  with_ = std::move(tls);
  const bool by_certificate = server ? with_.demands_certificate() : with_.calls_with_certificate();
  auto made =
      server ? TlsStream::node_server(socket_, with_) : TlsStream::node_client(socket_, with_);
  if (!made) co_return std::unexpected(std::move(made).error());
  tls_ = std::move(*made);
  const Result<void> done = co_await tls_->handshake();
  if (!open_) co_return std::unexpected(closed_error());
  CONCLAVE_CO_TRY(done);
  if (by_certificate) {
    const std::string& name = with_.certificates->options().server_name;
    peer_may_serve_ = name.empty() || tls_->peer_is(name);
  }
  const bool is_verified =
      by_certificate && (server || with_.certificates->options().verify_outgoing);
  if (is_verified) certified_node_ = tls_->certified_node();
  co_return Result<void>();
}

bool FramedStream::is_revoked() const {
  return with_.certificates &&
         with_.certificates->is_revoked(certified_node_, tls_ && tls_->has_certificate());
}

Task<std::optional<char>> FramedStream::first_byte() {
  for (;;) {
    const auto [error] = co_await socket_.async_wait(StreamSocket::wait_read, as_result);
    if (error || !open_) co_return std::nullopt;
    char byte = 0;
    const ssize_t got = ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    if (got == 1) co_return byte;
    // The loop may deliver an event for a descriptor with the same number that was closed earlier
    // in this turn.
    if (got == 0 || errno != EAGAIN) co_return std::nullopt;
  }
}

Task<Result<std::size_t>> FramedStream::read_some(std::span<char> into) {
  if (tls_ != nullptr) co_return co_await tls_->read_some(into);
  const auto [error, size] =
      co_await socket_.async_read_some(asio::buffer(into.data(), into.size()), as_result);
  if (error == asio::error::eof) co_return std::size_t{0};
  if (error) co_return fail(ErrorCode::io, system_error(error.value()));
  co_return size;
}

Task<Result<bool>> FramedStream::receive() {
  if (!open_) co_return std::unexpected(closed_error());
  const Result<std::size_t> size = co_await read_some(buffer_.room());
  if (!open_) co_return std::unexpected(closed_error());
  if (!size) co_return fail("read " + peer_, size.error());
  if (*size == 0) co_return false;
  buffer_.received(*size);
  has_received_ = true;
  if (meter_.received != nullptr) meter_.received->add(*size);
  co_return true;
}

Task<Result<std::string_view>> FramedStream::read_frame() {
  for (;;) {
    auto frame = next();
    if (!frame) co_return std::unexpected(std::move(frame).error());
    if (*frame) co_return **frame;
    const Result<bool> more = co_await receive();
    if (!more) co_return std::unexpected(more.error());
    if (!*more) co_return fail(ErrorCode::io, Reason::connection_closed, "read " + peer_ + ": EOF");
  }
}

Task<Result<std::size_t>> FramedStream::write_some(std::string_view bytes) {
  if (tls_ != nullptr) {
    const std::string_view piece = bytes.substr(0, tls_piece_bytes);
    const Result<void> done = co_await tls_->write(piece);
    if (!done) co_return std::unexpected(done.error());
    co_return piece.size();
  }
  const auto [error, size] =
      co_await socket_.async_write_some(asio::const_buffer(bytes.data(), bytes.size()), as_result);
  if (error) co_return fail(ErrorCode::io, system_error(error.value()));
  co_return size;
}

Task<Result<void>> FramedStream::write(std::string_view bytes) {
  has_sent_ = true;
  writing_ = true;
  while (!bytes.empty()) {
    if (!open_) co_return std::unexpected(closed_error());
    const Result<std::size_t> size = co_await write_some(bytes);
    if (!open_) co_return std::unexpected(closed_error());
    if (!size) co_return fail("write " + peer_, size.error());
    bytes.remove_prefix(*size);
    has_sent_ = true;
    if (meter_.sent != nullptr) meter_.sent->add(*size);
  }
  writing_ = false;
  co_return Result<void>();
}

void FramedStream::set_source(Source source) {
  if (open_) source_ = std::move(source);
}

void FramedStream::wake() {
  if (!open_ || !source_ || std::exchange(pumping_, true)) return;
  loop_->at_end_of_iteration([self = shared_from_this()] {
    if (self->open_) self->loop_->spawn("framed stream", pump(self));
  });
}

Task<void> FramedStream::pump(std::shared_ptr<FramedStream> self) {
  while (self->open_) {
    self->out_.clear();
    self->filling_ = true;
    self->source_(self->out_);
    self->filling_ = false;
    if (!self->open_) self->source_ = nullptr;
    if (self->out_.empty() || !self->open_) break;
    const Result<void> done = co_await self->write(self->out_);
    if (!done) self->close(done.error().message);
  }
  if (self->out_.capacity() > kept_buffer_bytes) self->out_ = std::string();
  self->pumping_ = false;
}

const FramedStream::Standstill& FramedStream::observe() {
  const bool is_still = !has_received_ && !has_sent_;
  standstill_.unheard = has_received_ ? 0 : standstill_.unheard + 1;
  standstill_.untaken = has_sent_ || !writing_ ? 0 : standstill_.untaken + 1;
  standstill_.idle = is_still ? standstill_.idle + 1 : 0;
  has_received_ = has_sent_ = false;
  return standstill_;
}

void FramedStream::close(std::string_view reason) {
  if (!std::exchange(open_, false)) return;
  why_closed_ = reason;
  deadline_.cancel();
  if (tls_ != nullptr && !writing_) tls_->say_goodbye();
  boost::system::error_code ignored;
  socket_.close(ignored);
  // Not from within itself.
  if (!filling_) source_ = nullptr;
  lease_.reset();
}

Error FramedStream::closed_error() const {
  return {ErrorCode::io, why_closed_.contains(peer_) ? why_closed_ : peer_ + ": " + why_closed_};
}

Task<void> FramedStream::close_with(std::shared_ptr<FramedStream> stream, std::string last_bytes) {
  stream->set_deadline(farewell);
  const Result<void> done = co_await stream->write(last_bytes);
  if (done && stream->open_) {
    boost::system::error_code ignored;
    if (stream->tls_ != nullptr) stream->tls_->say_goodbye();
    stream->socket_.shutdown(asio::socket_base::shutdown_send, ignored);
    // Read what is left: if unread bytes remain at close, the kernel resets the connection, and the
    // peer may never see the answer.
    std::string unread(farewell_bytes_max / 16, '\0');
    for (std::size_t total = 0; stream->open_ && total < farewell_bytes_max;) {
      const auto [error, size] =
          co_await stream->socket_.async_read_some(asio::buffer(unread), as_result);
      if (error) break;
      total += size;
    }
  }
  stream->close();
}

}  // namespace conclave
