#pragma once

/// Builds the SSL_CTX for certificate-based connections, for clients and listeners alike: TLS 1.2
/// and 1.3 by default, with Go's cipher suites and groups; no compression, renegotiation or session
/// resumption. Internal to base/net.

#include <memory>
#include <vector>

#include "base/core/result.h"
#include "base/net/tls/tls_context.h"

namespace conclave {

using TlsContextPtr = std::unique_ptr<ssl_ctx_st, TlsContext::Release>;

enum class TlsSide : std::uint8_t { client, server };

/// Reads the files. Errors name the faulty file, worded like those of Consul's agent (server side)
/// or CLI (client side).
Result<TlsContextPtr> build_tls_context(const TlsOptions& options, TlsSide side);

/// Replaces the revocation list of a context that may be in use on other threads.
void set_revoked(ssl_ctx_st* context, std::vector<RevokedCertificates> revoked);

}  // namespace conclave
