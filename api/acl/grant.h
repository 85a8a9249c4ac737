#pragma once

/// A resolved token: the holder's identity and permissions. A server builds the grant from the
/// replicated state and sends it to agents. Servers and agents authorize requests with it.

#include <memory>
#include <string>
#include <string_view>

#include "api/acl/permissions.h"
#include "api/acl/rules.h"
#include "base/core/duration.h"
#include "base/core/result.h"

namespace conclave::api {

struct Grant {
  std::string accessor_id;  ///< The token's accessor ID; safe to log and show, unlike the secret.
  Permissions permissions;
  Nanos expires_at = Nanos::max();  ///< Unix time.

  bool allows(Resource resource, Level level, std::string_view name = {}) const {
    return permissions.allow(resource, level, name);
  }
  /// Fails with ErrorCode::denied and Consul's message, which clients match on: `Permission denied:
  /// token with AccessorID '...' lacks permission 'key:read' on "a"`.
  Result<void> check(Resource resource, Level level, std::string_view name = {}) const;
  /// Like check(), for writing all keys below a prefix.
  Result<void> check_writing_below(std::string_view prefix) const;
};

/// Shared because a grant can outlive the request that resolved it, as in a blocking query.
using SharedGrant = std::shared_ptr<const Grant>;

/// A grant that allows everything; used when access control is off.
SharedGrant unlimited_grant();

}  // namespace conclave::api
