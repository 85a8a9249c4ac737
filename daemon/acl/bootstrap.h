#pragma once

/// Creates the first management token.

#include <string>

#include "api/model/acl.h"
#include "base/core/result.h"
#include "daemon/acl/acl_view.h"

namespace conclave::daemon {

/// Call it on the leader, whose data directory may hold the reset file. `secret`: "" = a random
/// one; an error in it is returned only if a bootstrap is still allowed.
Task<Result<api::AclToken>> bootstrap_acl(AccessContext* context, Requester requester,
                                          Result<std::string> secret);

}  // namespace conclave::daemon
