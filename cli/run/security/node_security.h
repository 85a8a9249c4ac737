#pragma once

/// What this node's cluster has told it about security, kept in <data_dir>/security so that it is
/// known before anybody can be reached:
///
///   node.json         NodeSecurity
///   node.pem          this node's certificate
///   node-key.pem      its key, which has never left this host
///   authorities.pem   who may sign the certificates of others
///
/// Any thread; one writer at a time.

#include <string>

#include "base/core/result.h"
#include "daemon/security/security_records.h"

namespace conclave::cli {

using daemon::NodeSecurity;

struct SecurityFiles {
  explicit SecurityFiles(const std::string& data_dir);

  std::string directory;
  std::string state;
  std::string certificate;
  std::string key;
  std::string ca_bundle;
};

/// The default if nothing was ever told. An error says what to do.
Result<NodeSecurity> load_node_security(const std::string& data_dir);
/// Durable when it returns. From `certified` on the certificate and what belongs to it are there
/// first.
Result<void> store_node_security(const std::string& data_dir, const NodeSecurity& security);

/// PEM.
struct NodeCredentials {
  std::string certificate;
  std::string key;
  std::string ca_bundle;

  friend bool operator==(const NodeCredentials&, const NodeCredentials&) = default;
};

/// Empty where there is no file.
Result<NodeCredentials> load_node_credentials(const std::string& data_dir);
/// In an order in which certificate and key fit together at any moment as long as the key stays the
/// same: it is made once, and again only for a node that is enrolled anew.
Result<void> store_node_credentials(const std::string& data_dir,
                                    const NodeCredentials& credentials);

}  // namespace conclave::cli
