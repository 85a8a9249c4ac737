#pragma once

/// The settings of the history, and purging values from it.

#include "daemon/state/step.h"
#include "daemon/tables/jobs.h"

namespace conclave::daemon {

/// A piece of a removal of the kinds historical_values and history_of_key (removal.h).
void purge_values(Step& step, Removal removal);

}  // namespace conclave::daemon
