#pragma once

/// How connections between nodes are protected: by the cluster's key (`encrypt`), by certificates
/// (`tls.internal_rpc`), by both, or not at all. docs/internals/protocol.md 2.1. Loop thread only.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "base/net/options.h"
#include "base/net/tls/listener_tls.h"
#include "base/net/tls/tls_context.h"
#include "base/net/tls/tls_keyring.h"

namespace conclave {

/// Changes affect new connections only.
class NodeCertificates {
 public:
  /// Reads the files, and refuses demands that cannot be met with them, in Consul's words.
  static Result<std::shared_ptr<NodeCertificates>> open(const NodeTlsOptions& options);
  /// For a node that knows no authority yet: calls with TLS and looks at nobody, which the caller
  /// has to do (DialWish::examine).
  static std::shared_ptr<NodeCertificates> of_unauthenticated();
  /// After an error everything is as before.
  Result<void> reload(const NodeTlsOptions& options);

  /// Called when others are to be looked at from now on and were not before: connections that are
  /// open may be in the clear, or with anybody.
  void on_tightened(std::function<void()> told) { tightened_.push_back(std::move(told)); }

  const NodeTlsOptions& options() const { return options_; }
  /// Others are called with TLS if there are authorities to judge them by.
  bool calls_with_tls() const;
  /// Callers find a certificate here.
  bool has_certificate() const { return listener_->validity().has_value(); }

  const ListenerTls& listener() const { return *listener_; }
  TlsContext& caller() { return *caller_; }

 private:
  NodeCertificates() = default;

  bool is_unauthenticated_ = false;
  NodeTlsOptions options_;
  std::shared_ptr<ListenerTls> listener_;
  std::unique_ptr<TlsContext> caller_;
  std::vector<std::function<void()>> tightened_;
};

struct NodeTls {
  NodeTls(std::shared_ptr<TlsKeyring> with_keyring = nullptr,
          std::shared_ptr<NodeCertificates> with_certificates = nullptr)
      : keyring(std::move(with_keyring)), certificates(std::move(with_certificates)) {}
  NodeTls(std::nullptr_t) {}

  std::shared_ptr<TlsKeyring> keyring;             ///< nullptr without `encrypt`.
  std::shared_ptr<NodeCertificates> certificates;  ///< nullptr without `tls`.

  bool calls_with_certificate() const { return certificates && certificates->calls_with_tls(); }
  bool calls_with_tls() const { return keyring || calls_with_certificate(); }
  bool accepts_tls() const { return keyring || (certificates && certificates->has_certificate()); }
  bool demands_certificate() const {
    return certificates && certificates->options().verify_incoming;
  }
};

/// Why a node without the certificate of a server may not act as one.
std::string no_server_certificate(const NodeTls& tls);

}  // namespace conclave
