#pragma once

/// Writes ACL objects as part of a command. The proposer validates them (daemon/ports/http); this
/// code only checks for concurrent changes.

#include "api/model/acl.h"
#include "daemon/core/state/step.h"

namespace conclave::daemon {

/// Writes the object and its index rows. Returns false if a precondition of WriteAcl fails; the
/// caller must then discard the command's changes.
bool put_acl(Step& step, const api::AclObject& object);

}  // namespace conclave::daemon
