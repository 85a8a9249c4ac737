#pragma once

/// How listeners present themselves and whom they let in. Loops share one object, and its files can
/// be read again while they accept. Any thread.

#include <memory>
#include <mutex>
#include <optional>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/net/options.h"
#include "base/net/tls/tls_context.h"

namespace conclave {

class ListenerTls {
 public:
  /// Reads the files; errors name the one at fault. Without a certificate every handshake fails.
  static Result<std::shared_ptr<ListenerTls>> open(const TlsOptions& options);

  /// Exchanges what new connections begin with; those that are open keep what they have. After an
  /// error everything is as before.
  Result<void> reload(const TlsOptions& options);
  /// nullptr only if memory runs out.
  TlsContext::Session new_session() const;
  /// When our own certificate is good, in Unix time.
  struct Validity {
    Nanos from{};
    Nanos until{};
  };
  /// nullopt: there is no certificate.
  std::optional<Validity> validity() const;

 private:
  ListenerTls() = default;

  mutable std::mutex mutex_;
  std::unique_ptr<ssl_ctx_st, TlsContext::Release> context_;  ///< Guarded by mutex_.
};

}  // namespace conclave
