#pragma once

/// What membership needs from the cluster's security (daemon/cluster/security). Main thread.

#include <cstdint>
#include <string>

#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::daemon {

class SecurityPort {
 public:
  virtual ~SecurityPort() = default;

  /// The value of LeaseReply::security for a node that renews its lease with this server.
  virtual std::uint64_t version_for(const std::string& node_id) = 0;
  /// Whether revoke() would keep the node out of the cluster.
  virtual bool revocation_shuts_out() = 0;
  /// Revokes the node's certificates and its token.
  virtual Task<Result<void>> revoke(std::string node) = 0;
};

}  // namespace conclave::daemon
