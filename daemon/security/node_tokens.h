#pragma once

/// The ACL tokens that a cluster issues to its nodes while it is being secured
/// (api/model/security.h), so that agents can keep syncing the catalog. Each token covers one node
/// and the services that it had before tokens became mandatory. Main thread of the leader.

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

  /// Returns the secret of the node's token, creating the token if needed. Needs the seal's keys.
  Task<Result<std::string>> secret_of(std::string node);
  /// Deletes the node's token, if it has one.
  Task<Result<void>> remove(std::string node);
  /// Whether the node has a token. False if a restore left the token without a secret.
  bool has(const std::string& node) const;
  /// nullopt: the node has no token, or this server cannot open its secret.
  std::optional<std::string> known_secret(const std::string& node) const;
  /// Gives every node token a new secret. Each node receives it in its next SecurityReply.
  Task<Result<void>> replace_secrets();
  /// Adds the services registered since the tokens were created. This is the last update before
  /// SecurityStep::closed.
  Task<Result<void>> complete();

 private:
  /// Returns false if a concurrent write won; the caller should read again and retry.
  Task<Result<bool>> write(std::vector<api::AclObject> tokens,
                           std::vector<AclRemoval> removed = {});

  MembershipParts& parts_;
};

}  // namespace conclave::daemon
