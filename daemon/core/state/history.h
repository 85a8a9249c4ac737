#pragma once

/// The settings of the history, and purging values from it.

#include "daemon/core/state/step.h"
#include "daemon/core/tables/jobs.h"

namespace conclave::daemon {

/// Runs one slice of a historical_values or history_of_key removal (removal.h).
void purge_values(Step& step, Removal removal);

}  // namespace conclave::daemon
