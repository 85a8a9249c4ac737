#pragma once

/// What TLS connections are made with. Plain values, so that the configuration can hold them.

#include <cstdint>
#include <string>
#include <vector>

namespace conclave {

enum class TlsVersion : std::uint8_t { v1_0, v1_1, v1_2, v1_3 };

/// The certificates that a cluster gave its node before that revision of the state
/// (base/net/tls/certified_node.h).
struct RevokedCertificates {
  std::string node;
  std::uint64_t before = 0;

  friend bool operator==(const RevokedCertificates&, const RevokedCertificates&) = default;
};

struct TlsOptions {
  /// PEM file of the authorities to trust. Empty: those of `ca_path`. If both are empty, clients
  /// trust the system's (SSL_CERT_FILE and SSL_CERT_DIR are honoured), and servers nobody.
  std::string ca_file;
  /// Every file below this directory is read, whatever its name.
  std::string ca_path;
  /// PEM itself, instead of files.
  std::string ca_text;
  /// Our own certificate (chain) and its key, PEM; empty for none.
  std::string certificate_file;
  std::string key_file;
  /// Clients: false accepts any certificate, so the connection is encrypted, but the peer may be
  /// anybody. Servers: true demands a certificate of the authorities from every client.
  bool verify = true;
  /// Clients: false accepts a certificate of the authorities for whatever name.
  bool verify_name = true;
  /// Protocols to offer by ALPN, the preferred one first ("h2"); empty: none are
  /// offered.
  std::vector<std::string> protocols;
  TlsVersion oldest = TlsVersion::v1_2;
  /// Cipher suites for TLS 1.2 and older in OpenSSL's names, separated by colons; "" = those of Go.
  std::string suites;
  /// Refused although an authority that is trusted has signed them. Both sides.
  std::vector<RevokedCertificates> revoked;
  /// PEM file with more authorities, trusted besides those above once it is there; "" = none.
  std::string also_ca_file;

  friend bool operator==(const TlsOptions&, const TlsOptions&) = default;
};

/// For the port between nodes (`tls.internal_rpc`), where every node is client and server.
struct NodeTlsOptions {
  TlsOptions tls;  ///< `verify` and `verify_name` follow from the rest.
  bool verify_incoming = false;
  bool verify_outgoing = false;
  /// The name that a certificate must have for its owner to act as a server: "server.dc1.consul".
  /// "" = every certificate of the authorities will do.
  std::string server_name;

  friend bool operator==(const NodeTlsOptions&, const NodeTlsOptions&) = default;
};

}  // namespace conclave
