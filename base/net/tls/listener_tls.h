#pragma once

/// The TLS context of listeners: the server certificate and client verification settings. All loops
/// share one object, which can reload its files while connections are accepted. Any thread.

#include <memory>
#include <optional>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/net/options.h"
#include "base/net/tls/tls_context.h"
#include "base/run/mutex.h"

namespace conclave {

class ListenerTls {
 public:
  /// Reads the files; errors name the one at fault. Without a certificate every handshake fails.
  static Result<std::shared_ptr<ListenerTls>> open(const TlsOptions& options);

  /// Replaces the context, for new connections only. On error, only the revocation list changes.
  Result<void> reload(const TlsOptions& options);
  /// Creates the session for one accepted connection; nullptr only if memory runs out.
  TlsContext::Session new_session() const;
  /// The validity period of our own certificate, in Unix time.
  struct Validity {
    Nanos from{};
    Nanos until{};
  };
  /// nullopt: there is no certificate.
  std::optional<Validity> validity() const;

 private:
  ListenerTls() = default;

  mutable Mutex mutex_;
  std::unique_ptr<ssl_ctx_st, TlsContext::Release> context_ GUARDED_BY(mutex_);
};

}  // namespace conclave
