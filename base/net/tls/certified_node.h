#pragma once

/// What a cluster says in the certificates that it makes for its nodes: whom they are for, and when
/// they were made. It is one alternative name, a URI:
///
///   conclave://node/<node id>/<revision>/<name>
///
/// Other certificates, such as those of `conclave tls`, are for no node in particular.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/net/options.h"

struct x509_st;

namespace conclave {

struct CertifiedNode {
  std::string name;
  std::string id;
  std::uint64_t revision = 0;  ///< Of the state that the certificate was made from.

  friend bool operator==(const CertifiedNode&, const CertifiedNode&) = default;
};

/// Characters of the name other than letters, digits, '-', '_' and '.' are percent-encoded.
std::string node_uri(const CertifiedNode& node);
/// nullopt: it is no such URI.
std::optional<CertifiedNode> parse_node_uri(std::string_view uri);

/// nullopt: it is for no node in particular. One that claims to be for several, or cannot be read,
/// is for a node without a name, which nobody is.
std::optional<CertifiedNode> certified_node(const x509_st* certificate);

bool is_revoked(const CertifiedNode& node, const std::vector<RevokedCertificates>& revoked);

}  // namespace conclave
