#pragma once

/// The tokens that a cluster gives its nodes while it is being closed (api/model/security.h), so
/// that agents go on keeping the catalog up to date: each is for one node, and for the services
/// that were on it before everybody needed a token. Of the leader. Main thread.

#include <optional>
#include <string>

#include "api/model/acl.h"
#include "base/core/result.h"
#include "daemon/command/command.h"
#include "daemon/members/membership_parts.h"
#include "daemon/tables/acl.h"

namespace conclave::daemon {

class NodeTokens {
 public:
  explicit NodeTokens(MembershipParts& parts) : parts_(parts) {}

  /// The secret of the node's token, which is made if there is none. Needs the keys of the seal.
  Task<Result<std::string>> secret_of(std::string node);
  /// The node's token is good for nothing any more, if there is one.
  Task<Result<void>> remove(std::string node);
  /// False also for a token that a restore has left without a secret.
  bool has(const std::string& node) const;
  /// nullopt: the node has no token, or this server cannot open its secret.
  std::optional<std::string> known_secret(const std::string& node) const;
  /// Gives every node's token a new secret. The nodes get it with their next answer.
  Task<Result<void>> replace_secrets();
  /// Adds the services that came since the tokens were made, for the last time before
  /// SecurityStep::closed.
  Task<Result<void>> complete();

 private:
  /// False: somebody else was faster, so look again.
  Task<Result<bool>> write(std::vector<api::AclObject> tokens,
                           std::vector<AclRemoval> removed = {});

  MembershipParts& parts_;
};

}  // namespace conclave::daemon
