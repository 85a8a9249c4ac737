#pragma once

/// How connections between nodes are protected: by the cluster's key (`encrypt`), by certificates
/// (`tls.internal_rpc`), by both, or not at all. docs/internals/protocol.md 2.1. Loop thread only.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "base/net/options.h"
#include "base/net/tls/certified_node.h"
#include "base/net/tls/listener_tls.h"
#include "base/net/tls/tls_context.h"
#include "base/net/tls/tls_keyring.h"
#include "base/run/mutex.h"

namespace conclave {

/// A node's certificate and trusted CAs. Changes affect new connections only.
class NodeCertificates {
 public:
  /// Reads the files. Fails with Consul's messages if verification needs an unconfigured file.
  static Result<std::shared_ptr<NodeCertificates>> open(const NodeTlsOptions& options);
  /// For a node that has no CA yet. The node connects with TLS but without verification, so the
  /// calling code must verify the peer itself (DialOptions::examine).
  static std::shared_ptr<NodeCertificates> of_unauthenticated();
  /// Reloads the files. On error, only the revocation list changes.
  Result<void> reload(const NodeTlsOptions& options);

  /// Registers a callback for when verify_outgoing is turned on. Connections that are open at that
  /// point may be unencrypted or unauthenticated.
  void on_tightened(std::function<void()> callback) { tightened_.push_back(std::move(callback)); }

  const NodeTlsOptions& options() const { return options_; }
  /// True if outgoing connections use TLS: this node has CAs, or is from of_unauthenticated().
  bool calls_with_tls() const;
  /// True if this node has a certificate for incoming connections.
  bool has_certificate() const { return listener_->validity().has_value(); }
  /// Whether an open connection with that peer must end. Any thread.
  bool is_revoked(const std::optional<CertifiedNode>& peer, bool has_shown_certificate) const;

  const ListenerTls& listener() const { return *listener_; }
  TlsContext& caller() { return *caller_; }

 private:
  NodeCertificates() = default;

  bool is_unauthenticated_ = false;
  NodeTlsOptions options_;
  std::shared_ptr<ListenerTls> listener_;
  std::unique_ptr<TlsContext> caller_;
  std::vector<std::function<void()>> tightened_;
  // Copies of the options that is_revoked() reads on other threads.
  mutable Mutex mutex_;
  std::vector<RevokedCertificates> revoked_ GUARDED_BY(mutex_);
  bool verify_incoming_ GUARDED_BY(mutex_) = false;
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

/// The error message for a node that acts as a server without a server certificate.
std::string no_server_certificate(const NodeTls& tls);

}  // namespace conclave
