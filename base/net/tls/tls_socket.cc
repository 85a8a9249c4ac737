#include "base/net/tls/tls_socket.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <memory>
#include <utility>

#include "base/core/assert.h"
#include "base/net/tls/tls_error.h"

namespace conclave {
namespace {

constexpr std::size_t record_bytes = SSL3_RT_MAX_PLAIN_LENGTH;

/// Maximum sockets per process that may keep their buffers (34 KiB each).
constexpr int keepers_max = 256;
std::atomic<int> keepers = 0;

/// Classifies a call that transferred nothing: 0 = retry later, nullopt = the connection has ended.
/// Unlike SSL_get_error(), this ignores OpenSSL's error queue, so the queue need not be cleared
/// before each call.
std::optional<std::size_t> nothing_moved(const SSL* session) {
  const bool waits = (SSL_want_read(session) && BIO_should_read(SSL_get_rbio(session))) ||
                     (SSL_want_write(session) && BIO_should_write(SSL_get_wbio(session)));
  return waits ? std::optional<std::size_t>(0) : std::nullopt;
}

}  // namespace

TlsSocket::TlsSocket(TlsContext::Session session, int descriptor)
    : session_(std::move(session)), bio_{.descriptor = [descriptor] { return descriptor; }} {
  if (session_ != nullptr && !attach(session_.get(), bio_)) session_.reset();
}

TlsSocket::Handshake TlsSocket::handshake() {
  if (session_ == nullptr) return Handshake::failed;
  ERR_clear_error();
  const int done = SSL_do_handshake(session_.get());
  if (done == 1) {
    // With read-ahead, one system call reads whole records.
    SSL_set_read_ahead(session_.get(), 1);
    return Handshake::done;
  }
  switch (SSL_get_error(session_.get(), done)) {
    case SSL_ERROR_WANT_READ:
      return Handshake::wants_to_read;
    case SSL_ERROR_WANT_WRITE:
      return Handshake::wants_to_write;
    default:
      return Handshake::failed;
  }
}

bool TlsSocket::was_asked_in_the_clear() const {
  // An HTTP request starts with a method name, whereas TLS starts with a record type.
  return !bio_.opening.empty() && bio_.opening[0] >= 'A' && bio_.opening[0] <= 'Z';
}

std::string TlsSocket::failure() const {
  if (bio_.error != 0) return system_error(bio_.error);
  const unsigned long code = ERR_peek_last_error();
  return code == 0 ? "EOF" : tls_error(code);
}

std::string TlsSocket::peer_subject() const {
  const X509* certificate = SSL_get0_peer_certificate(session_.get());
  if (certificate == nullptr) return {};
  const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), &BIO_free);
  // Do not escape non-ASCII characters.
  constexpr unsigned long form =
      XN_FLAG_RFC2253 & ~static_cast<unsigned long>(ASN1_STRFLGS_ESC_MSB);
  if (!out || X509_NAME_print_ex(out.get(), X509_get_subject_name(certificate), 0, form) < 0) {
    return {};
  }
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return size > 0 ? std::string(text, static_cast<std::size_t>(size)) : std::string();
}

TlsSocket::~TlsSocket() {
  if (keeps_buffers_) --keepers;
}

/// The limit check is racy, but exceeding the limit slightly does no harm.
void TlsSocket::keep_buffers() {
  if (keeps_buffers_ || keepers.load(std::memory_order_relaxed) >= keepers_max) return;
  keeps_buffers_ = true;
  ++keepers;
  SSL_clear_mode(session_.get(), SSL_MODE_RELEASE_BUFFERS);
}

void TlsSocket::rest() {
  // OpenSSL refuses to free buffers that hold a partial record.
  if (!keeps_buffers_ || SSL_free_buffers(session_.get()) == 0) return;
  keeps_buffers_ = false;
  --keepers;
  SSL_set_mode(session_.get(), SSL_MODE_RELEASE_BUFFERS);
}

std::optional<std::size_t> TlsSocket::read(std::span<char> into) {
  CONCLAVE_ASSERT(into.size() >= record_bytes);
  keep_buffers();
  std::size_t total = 0;
  has_more_ = false;
  do {
    const std::span<char> room = into.subspan(total);
    has_more_ = room.size() < record_bytes;
    if (has_more_) break;
    const int done = SSL_read(session_.get(), room.data(), static_cast<int>(room.size()));
    if (done <= 0) {
      const std::optional<std::size_t> none = nothing_moved(session_.get());
      if (total == 0) return none;
      // Return the data read so far; the next call detects the close again.
      has_more_ = !none;
      break;
    }
    total += static_cast<std::size_t>(done);
  } while (SSL_has_pending(session_.get()) == 1);
  if (!bio_.drained) has_more_ = true;
  return total;
}

std::optional<std::size_t> TlsSocket::write(std::string_view first, std::string_view second) {
  // Head and body of a small response go into one record.
  std::array<char, record_bytes> joined;
  std::size_t total = 0;
  while (!first.empty() || !second.empty()) {
    std::string_view piece = first.empty() ? second : first;
    if (!first.empty() && first.size() < record_bytes && !second.empty()) {
      const std::size_t more = std::min(second.size(), record_bytes - first.size());
      std::memcpy(joined.data(), first.data(), first.size());
      std::memcpy(joined.data() + first.size(), second.data(), more);
      piece = {joined.data(), first.size() + more};
    }
    piece = piece.substr(0, record_bytes);
    const int done = SSL_write(session_.get(), piece.data(), static_cast<int>(piece.size()));
    if (done <= 0) return total > 0 ? total : nothing_moved(session_.get());
    const auto taken = static_cast<std::size_t>(done);
    total += taken;
    const std::size_t of_first = std::min(taken, first.size());
    first.remove_prefix(of_first);
    second.remove_prefix(taken - of_first);
  }
  return total;
}

void TlsSocket::say_goodbye() {
  if (session_ == nullptr || SSL_is_init_finished(session_.get()) == 0) return;
  ERR_clear_error();
  SSL_shutdown(session_.get());
  ERR_clear_error();
}

}  // namespace conclave
