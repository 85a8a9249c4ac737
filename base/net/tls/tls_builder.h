#pragma once

/// Makes what every TLS connection with certificates begins with, for clients and listeners alike:
/// TLS 1.2 and 1.3 unless told otherwise, with Go's cipher suites and groups; no compression,
/// renegotiation or resumed sessions. Internal to base/net.

#include <memory>

#include "base/core/result.h"
#include "base/net/tls/tls_context.h"

namespace conclave {

using TlsContextPtr = std::unique_ptr<ssl_ctx_st, TlsContext::Release>;

enum class TlsSide : std::uint8_t { client, server };

/// Reads the files. Errors name the one at fault, in the words of Consul's agent (server) or
/// command line (client).
Result<TlsContextPtr> build_tls_context(const TlsOptions& options, TlsSide side);

}  // namespace conclave
