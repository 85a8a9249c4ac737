#include "base/net/tls/node_tls.h"

#include <fmt/format.h>

#include "base/core/assert.h"

namespace conclave {
namespace {

bool has_cas(const TlsOptions& options) {
  return !options.ca_file.empty() || !options.ca_path.empty() || !options.ca_text.empty();
}

}  // namespace

Result<std::shared_ptr<NodeCertificates>> NodeCertificates::open(const NodeTlsOptions& options) {
  std::shared_ptr<NodeCertificates> made(new NodeCertificates());
  CONCLAVE_TRY_ASSIGN(made->listener_, ListenerTls::open({.verify = false}));
  CONCLAVE_TRY(made->reload(options));
  return made;
}

std::shared_ptr<NodeCertificates> NodeCertificates::of_unauthenticated() {
  auto made = open({});
  CONCLAVE_ASSERT_WHY(made.has_value(), "opening an empty TLS configuration cannot fail");
  (*made)->is_unauthenticated_ = true;
  return std::move(*made);
}

Result<void> NodeCertificates::reload(const NodeTlsOptions& options) {
  if (options.verify_outgoing && !has_cas(options.tls)) {
    return refuse("VerifyOutgoing set but no CA certificates were provided");
  }
  TlsOptions incoming = options.tls;
  incoming.verify = options.verify_incoming;
  TlsOptions outgoing = options.tls;
  outgoing.verify = options.verify_outgoing;
  // The peer of a join may be an agent, so a server's name is verified only after the hello.
  outgoing.verify_name = false;
  if (outgoing.certificate_file.empty() || outgoing.key_file.empty()) {
    outgoing.certificate_file.clear();
    outgoing.key_file.clear();
  }
  // Revocations apply even if a file is unusable.
  Result<void> loaded = listener_->reload(incoming);
  {
    const MutexLock lock(mutex_);
    revoked_ = options.tls.revoked;
    if (loaded) verify_incoming_ = options.verify_incoming;
  }
  if (!loaded) return loaded;
  const bool is_tighter = options.verify_outgoing && !options_.verify_outgoing;
  options_ = options;
  caller_ = std::make_unique<TlsContext>(std::move(outgoing));
  if (!is_tighter) return {};
  for (const auto& callback : tightened_) callback();
  return {};
}

bool NodeCertificates::is_revoked(const std::optional<CertifiedNode>& peer,
                                  bool has_shown_certificate) const {
  const MutexLock lock(mutex_);
  if (peer) return conclave::is_revoked(*peer, revoked_);
  // A peer that showed no certificate cannot be identified, and may be a revoked node. So end its
  // connection if certificates are required and any node is revoked.
  return !revoked_.empty() && verify_incoming_ && !has_shown_certificate;
}

bool NodeCertificates::calls_with_tls() const {
  return is_unauthenticated_ || has_cas(options_.tls);
}

std::string no_server_certificate(const NodeTls& tls) {
  return fmt::format("the peer's certificate is not valid for {}, so it cannot act as a server",
                     tls.certificates ? tls.certificates->options().server_name : "a server");
}

}  // namespace conclave
