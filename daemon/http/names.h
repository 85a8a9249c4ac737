#pragma once

/// The names of locks, queues and jobs in requests.

#include <string>
#include <string_view>

#include "api/rest/names.h"
#include "base/core/result.h"
#include "daemon/http/context.h"

namespace conclave::daemon {

/// api::parse_name(), except that "job/" remains another lock than "job", as in release 0.2.0,
/// while a server of that release may grant it, and then for as long as it is in use.
Result<std::string> name_in_use(const ServerContext& context, std::string_view text,
                                api::NameOf kind);

}  // namespace conclave::daemon
