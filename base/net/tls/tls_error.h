#pragma once

/// Texts for failed connections in Go's wording, which Consul's users know.

#include <string>

namespace conclave {

/// An errno: "connection refused"; "i/o timeout" if closing the socket ended the operation.
std::string system_error(int code);

/// An entry of OpenSSL's error queue: `remote error: tls: handshake failure`, `tls: first record
/// does not look like a TLS handshake`.
std::string tls_error(unsigned long code);

}  // namespace conclave
