#pragma once

/// Compatibility with the lock names of release 0.2.0.

#include <string>
#include <string_view>

#include "daemon/access/context.h"

namespace conclave::daemon {

/// Release 0.2.0 did not normalise names, so "job/" and "job" were different locks. Returns true
/// while a server of that release may grant the lock under this name, and afterwards for as long as
/// the lock is in use.
bool is_legacy_lock_name(const AccessContext& context, std::string_view name);

}  // namespace conclave::daemon
