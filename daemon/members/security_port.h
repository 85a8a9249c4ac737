#pragma once

/// What membership needs from the cluster's security (daemon/security). Main thread.

#include <cstdint>
#include <string>

#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::daemon {

class SecurityPort {
 public:
  virtual ~SecurityPort() = default;

  /// Called when this server gains or loses leadership.
  virtual void set_leading(bool leading) = 0;
  /// Called several times a second.
  virtual void tick() = 0;
  /// Called once a second: starts the leader's periodic work.
  virtual void start_round() = 0;

  /// The value of LeaseReply::security for a node that renews its lease with this server.
  virtual std::uint64_t version_for(const std::string& node_id) = 0;
  /// Whether revoke() would keep the node out of the cluster.
  virtual bool revocation_shuts_out() = 0;
  /// Revokes the node's certificates and its token.
  virtual Task<Result<void>> revoke(std::string node) = 0;
};

}  // namespace conclave::daemon
