#pragma once

/// Creates the first management token.

#include <string>

#include "api/model/acl.h"
#include "base/core/result.h"
#include "daemon/services/acl/acl_view.h"

namespace conclave::daemon {

/// Call on the leader, whose data directory may hold the reset file. An empty `secret` generates a
/// random one. An invalid secret is reported only if bootstrapping is still allowed.
Task<Result<api::AclToken>> bootstrap_acl(AccessContext* context, Requester requester,
                                          Result<std::string> secret);

}  // namespace conclave::daemon
