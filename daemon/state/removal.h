#pragma once

/// Removing what may be many rows: trees of keys, nodes with all they have, sessions with what they
/// hold. Each is a Removal on the step's stack; it may put smaller ones on top of itself. What does
/// not fit into one command's row limit stays on the stack and becomes a job.
///
/// Below bounded_steps_level the limit ignores the size of rows, and the change of a node or of an
/// instance adapts all that depends on it at once.

#include <cstdint>
#include <vector>

#include "daemon/command/command.h"
#include "daemon/state/step.h"

namespace conclave::daemon {

/// Works on step.pending() until it is empty or the command is full.
void run_removals(Step& step);

}  // namespace conclave::daemon
