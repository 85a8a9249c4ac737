#pragma once

/// Drives one OnlineCopy (daemon/core/store/online_copy.h) from its first step to the switch. The
/// steps run on the snapshot thread, and the server goes on applying and serving meanwhile. Main
/// thread.

#include "base/core/result.h"
#include "daemon/operations/subsystem/subsystem.h"

namespace conclave::daemon {

/// After an error the state is where it was, and the copy is removed. It gives up when the disk
/// runs short, when a snapshot is to be installed, and when the server stops.
Task<Result<void>> rewrite_state(const ServerCore* core);

}  // namespace conclave::daemon
