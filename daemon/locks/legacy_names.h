#pragma once

/// The names of locks in requests.

#include <string>
#include <string_view>

#include "daemon/access/context.h"

namespace conclave::daemon {

/// Release 0.2.0 did not normalise names, so "job/" was another lock than "job". True while a
/// server of that release may grant the lock under this name, and afterwards for as long as it is
/// in use.
bool is_legacy_lock_name(const AccessContext& context, std::string_view name);

}  // namespace conclave::daemon
