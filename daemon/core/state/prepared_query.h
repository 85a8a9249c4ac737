#pragma once

/// Prepared queries, as parts of a command. Only what concerns other rows is checked here; what a
/// query means is up to those who run it (daemon/core/read).

#include <optional>

#include "daemon/core/command/command.h"
#include "daemon/core/state/step.h"

namespace conclave::daemon {

/// Writes a valid query in the place of `before`; the same as before changes nothing.
void put_query(Step& step, api::PreparedQuery query,
               const std::optional<api::PreparedQuery>& before);

void erase_query(Step& step, const api::PreparedQuery& query);

}  // namespace conclave::daemon
