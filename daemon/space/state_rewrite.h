#pragma once

/// Drives one OnlineCopy (daemon/store/online_copy.h) from its first step to the switch. The steps
/// run on the snapshot thread, and the server goes on applying and serving meanwhile. Main thread.

#include <cstdint>

#include "base/core/result.h"
#include "base/jobs/runner.h"
#include "daemon/snapshot/snapshots.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

struct RewriteParts {
  JobRunner& jobs;
  GenerationStore& store;
  Snapshots& snapshots;
  std::uint64_t free_space_min_bytes;
};

/// After an error the state is where it was, and the copy is removed. It gives up when the disk
/// runs short, when a snapshot is to be installed, and when the server stops.
Task<Result<void>> rewrite_state(RewriteParts parts);

}  // namespace conclave::daemon
