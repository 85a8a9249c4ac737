#include "base/net/tls/tls_stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <boost/asio/post.hpp>

#include "base/core/assert.h"
#include "base/net/tls/socket_bio.h"
#include "base/net/tls/tls_error.h"
#include "base/net/tls/x509_build.h"
#include "base/net/tls/x509_error.h"

namespace conclave {

namespace {

/// SSL_read and SSL_write count in int; a record holds 16 KiB anyway.
constexpr std::size_t piece_max = std::size_t{64} * 1024;

}  // namespace

struct TlsStream::State {
  StreamSocket& socket;
  TlsContext::Session session;
  std::string name;
  SocketBio bio{};
  /// Why the certificate was refused.
  std::string refusal{};

  /// Called by OpenSSL for each certificate and each fault found.
  static int judge(int good, X509_STORE_CTX* chain) {
    const auto* session =
        static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
    if (good == 1 || SSL_get_verify_mode(session) == SSL_VERIFY_NONE) return 1;
    auto* state = static_cast<State*>(SSL_get_app_data(session));
    state->refusal = x509_error(chain, state->name);
    return 0;
  }

  Error failure(int kind) {
    if (bio.error != 0) return {ErrorCode::io, system_error(bio.error)};
    if (kind != SSL_ERROR_SSL) return {ErrorCode::io, "tls: broken connection"};
    // More useful than what the error queue contains.
    if (!refusal.empty()) {
      return {ErrorCode::denied, "tls: failed to verify certificate: " + refusal};
    }
    return {ErrorCode::io, tls_error(ERR_peek_last_error())};
  }
};

TlsStream::TlsStream(std::unique_ptr<State> state) : state_(std::move(state)) {}
TlsStream::~TlsStream() = default;

Result<std::unique_ptr<TlsStream>> TlsStream::make(StreamSocket& socket,
                                                   TlsContext::Session session, std::string name) {
  auto state = std::make_unique<State>(socket, std::move(session), std::move(name));
  state->bio.descriptor = [&socket] { return socket.native_handle(); };
  boost::system::error_code error;
  socket.native_non_blocking(true, error);
  SSL* raw = state->session.get();
  if (error || !attach(raw, state->bio)) {
    return fail(ErrorCode::failed, "tls: the connection cannot be set up");
  }
  SSL_set_app_data(raw, state.get());
  return std::unique_ptr<TlsStream>(new TlsStream(std::move(state)));
}

Result<std::unique_ptr<TlsStream>> TlsStream::client(StreamSocket& socket, TlsContext& context,
                                                     std::string name) {
  CONCLAVE_TRY_ASSIGN(TlsContext::Session session, context.new_client(name));
  SSL* raw = session.get();
  SSL_set_verify(raw, SSL_get_verify_mode(raw), &State::judge);
  SSL_set_connect_state(raw);
  return make(socket, std::move(session), std::move(name));
}

Result<std::unique_ptr<TlsStream>> TlsStream::node_client(StreamSocket& socket,
                                                          const NodeTls& tls) {
  if (tls.calls_with_certificate()) return client(socket, tls.certificates->caller(), "");
  CONCLAVE_TRY_ASSIGN(TlsContext::Session session, tls.keyring->new_client());
  SSL_set_connect_state(session.get());
  return make(socket, std::move(session), "");
}

Result<std::unique_ptr<TlsStream>> TlsStream::node_server(StreamSocket& socket,
                                                          const NodeTls& tls) {
  TlsContext::Session session;
  if (tls.certificates && tls.certificates->has_certificate()) {
    session = tls.certificates->listener().new_session();
    SSL* raw = session.get();
    const bool takes_keys = tls.keyring && !tls.demands_certificate();
    if (raw == nullptr || (takes_keys && !tls.keyring->accept_keys(raw))) {
      return fail(ErrorCode::failed, "tls: the connection cannot be set up");
    }
    // A node that has none yet may ask for one, and for nothing else: the listener sees to that.
    const int mode = SSL_get_verify_mode(raw) & ~SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    SSL_set_verify(raw, mode, &State::judge);
  } else {
    CONCLAVE_TRY_ASSIGN(session, tls.keyring->new_server());
    SSL_set_accept_state(session.get());
  }
  return make(socket, std::move(session), "");
}

template <class Call>
Task<Result<int>> TlsStream::carry_out(Call call) {
  for (;;) {
    ERR_clear_error();
    const int done = call(state_->session.get());
    if (done > 0) co_return done;
    const int kind = SSL_get_error(state_->session.get(), done);
    if (kind == SSL_ERROR_ZERO_RETURN) co_return 0;
    const bool wants_read = kind == SSL_ERROR_WANT_READ;
    if (!wants_read && kind != SSL_ERROR_WANT_WRITE) {
      if (state_->bio.ended && state_->bio.error == 0) co_return 0;
      co_return std::unexpected(state_->failure(kind));
    }
    const auto direction = wants_read ? StreamSocket::wait_read : StreamSocket::wait_write;
    const auto [error] = co_await state_->socket.async_wait(direction, as_result);
    if (error) co_return fail(ErrorCode::io, system_error(error.value()));
  }
}

Task<Result<void>> TlsStream::handshake() {
  const Result<int> done =
      co_await carry_out([](SSL* session) { return SSL_do_handshake(session); });
  if (!done) co_return std::unexpected(done.error());
  if (*done == 0) co_return fail(ErrorCode::io, "EOF");
  co_return Result<void>();
}

Task<Result<std::size_t>> TlsStream::read_some(std::span<char> into) {
  const int room = static_cast<int>(std::min(into.size(), piece_max));
  CONCLAVE_ASSERT(room > 0);
  // Lets others run: with a fast peer, OpenSSL's reads never have to wait, and this task would keep
  // the loop.
  co_await boost::asio::post(state_->socket.get_executor(),
                             boost::asio::use_awaitable_t<Executor>{});
  const Result<int> done = co_await carry_out(
      [into, room](SSL* session) { return SSL_read(session, into.data(), room); });
  if (!done) co_return std::unexpected(done.error());
  co_return static_cast<std::size_t>(*done);
}

Task<Result<void>> TlsStream::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, piece_max);
    const Result<int> done = co_await carry_out([piece](SSL* session) {
      return SSL_write(session, piece.data(), static_cast<int>(piece.size()));
    });
    if (!done) co_return std::unexpected(done.error());
    if (*done == 0) co_return fail(ErrorCode::io, "EOF");
    bytes.remove_prefix(static_cast<std::size_t>(*done));
  }
  co_return Result<void>();
}

void TlsStream::say_goodbye() {
  ERR_clear_error();
  SSL_shutdown(state_->session.get());
  ERR_clear_error();
}

bool TlsStream::peer_is(const std::string& name) const {
  X509* certificate = SSL_get0_peer_certificate(state_->session.get());
  constexpr unsigned int flags =
      X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
  return certificate != nullptr &&
         X509_check_host(certificate, name.data(), name.size(), flags, nullptr) == 1;
}

bool TlsStream::has_certificate() const {
  return SSL_get0_peer_certificate(state_->session.get()) != nullptr;
}

std::optional<CertifiedNode> TlsStream::certified_node() const {
  const X509* certificate = SSL_get0_peer_certificate(state_->session.get());
  return certificate == nullptr ? std::nullopt : conclave::certified_node(certificate);
}

bool TlsStream::is_certified_by(const std::string& ca, const std::string& name) const {
  STACK_OF(X509)* shown = SSL_get_peer_cert_chain(state_->session.get());
  X509* leaf = SSL_get0_peer_certificate(state_->session.get());
  for (int i = 0; i < sk_X509_num(shown); ++i) {
    X509* issuer = sk_X509_value(shown, i);
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned int size = 0;
    const bool is_it = X509_digest(issuer, EVP_sha256(), digest, &size) == 1 &&
                       ca == std::string_view(reinterpret_cast<char*>(digest), size);
    if (!is_it) continue;
    const std::unique_ptr<X509_STORE, OpensslRelease<X509_STORE_free>> store(X509_STORE_new());
    const std::unique_ptr<X509_STORE_CTX, OpensslRelease<X509_STORE_CTX_free>> chain(
        X509_STORE_CTX_new());
    const bool good = leaf != nullptr && store != nullptr && chain != nullptr &&
                      X509_STORE_add_cert(store.get(), issuer) == 1 &&
                      X509_STORE_CTX_init(chain.get(), store.get(), leaf, nullptr) == 1 &&
                      X509_verify_cert(chain.get()) == 1;
    ERR_clear_error();
    return good && peer_is(name);
  }
  return false;
}

bool TlsStream::used_key() const { return SSL_session_reused(state_->session.get()) == 1; }

std::string TlsStream::shared_secret(std::string_view label) const {
  std::string secret(32, '\0');
  const int done = SSL_export_keying_material(
      state_->session.get(), reinterpret_cast<unsigned char*>(secret.data()), secret.size(),
      label.data(), label.size(), nullptr, 0, 0);
  CONCLAVE_ASSERT_WHY(done == 1, "the handshake must be complete");
  return secret;
}

bool TlsStream::peer_speaks_http() const { return state_->bio.opening == "HTTP/"; }

}  // namespace conclave
