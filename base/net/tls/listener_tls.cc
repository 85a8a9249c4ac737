#include "base/net/tls/listener_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <utility>

#include "base/net/tls/tls_builder.h"
#include "base/net/tls/x509_build.h"

namespace conclave {
Result<std::shared_ptr<ListenerTls>> ListenerTls::open(const TlsOptions& options) {
  std::shared_ptr<ListenerTls> made(new ListenerTls());
  CONCLAVE_TRY(made->reload(options));
  return made;
}

Result<void> ListenerTls::reload(const TlsOptions& options) {
  auto fresh = build_tls_context(options, TlsSide::server);
  const MutexLock lock(mutex_);
  if (context_ != nullptr) set_revoked(context_.get(), options.revoked);
  if (!fresh) return std::unexpected(fresh.error());
  std::swap(context_, *fresh);
  return {};
}

TlsContext::Session ListenerTls::new_session() const {
  const MutexLock lock(mutex_);
  TlsContext::Session session(SSL_new(context_.get()));
  if (session != nullptr) SSL_set_accept_state(session.get());
  return session;
}

std::optional<ListenerTls::Validity> ListenerTls::validity() const {
  const MutexLock lock(mutex_);
  const X509* certificate = SSL_CTX_get0_certificate(context_.get());
  if (certificate == nullptr) return std::nullopt;
  return Validity{unix_time(X509_get0_notBefore(certificate)),
                  unix_time(X509_get0_notAfter(certificate))};
}

}  // namespace conclave
