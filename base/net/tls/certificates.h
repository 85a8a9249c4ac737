#pragma once

/// Makes certificate authorities, and certificates that they sign, with keys on P-256. For
/// `conclave tls` and for the authority that a cluster has itself.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/net/tls/certified_node.h"

namespace conclave {

/// Both as PEM.
struct CertifiedKey {
  std::string certificate;
  std::string key;
};

struct CaRequest {
  std::string common_name;  ///< "" = "Conclave Agent CA" and the serial number.
  std::string uri;          ///< An alternative name; "" = none.
  /// It can sign for these DNS domains only; empty = for all.
  std::vector<std::string> domains;
  Nanos valid_for{};
};

enum class CertificateUse : std::uint8_t {
  server_and_client,
  client_and_server,  ///< The same in the other order.
  any,
};

struct LeafRequest {
  std::string common_name;
  std::vector<std::string> names;      ///< DNS names.
  std::vector<std::string> addresses;  ///< IP addresses.
  std::string uri{};                   ///< One more name; "" = none.
  CertificateUse use = CertificateUse::any;
  Nanos valid_for{};
  /// It is good from so long ago, for those whose clock is late.
  Nanos backdated{};
  /// PEM; its owner has the private key. "" = a new key is made.
  std::string public_key{};
};

Result<CertifiedKey> make_ca(const CaRequest& wish, Nanos unix_now);
/// Errors: the authority cannot be read, its key is another's; it may not sign this, in Go's words.
Result<CertifiedKey> make_certificate(const LeafRequest& wish, const CertifiedKey& ca,
                                      Nanos unix_now);

/// A new private key, PEM.
Result<std::string> make_key();
/// Its public half, PEM.
Result<std::string> public_key_of(const std::string& key);

/// What is needed to decide about a certificate, the first one in PEM.
struct CertificateFacts {
  Nanos from{};
  Nanos until{};
  std::optional<CertifiedNode> node;
};
Result<CertificateFacts> read_certificate(const std::string& pem);

/// Shows that somebody has the private key (PEM) of a public one. "" if the key cannot be read.
std::string sign(const std::string& key, std::string_view text);
bool is_signed(const std::string& public_key, std::string_view text, std::string_view signature);

/// Whether one of these authorities (PEM) has signed the first certificate in `pem` for that public
/// key, whatever the time.
bool is_issued_by(const std::string& pem, const std::string& ca_bundle,
                  const std::string& public_key);

/// SHA-256 of the first certificate in PEM, 32 raw bytes; "" if there is none.
std::string fingerprint_of(const std::string& pem);

/// Whether `certificate` says what `wish` would, by that authority (PEM, the first one) and for
/// that public key, whatever the time.
bool fulfils(const std::string& certificate, const LeafRequest& wish, const std::string& ca);

}  // namespace conclave
