#pragma once

/// The outcome of a batch of ZooKeeper writes that was applied. Pure.

#include <cstddef>

#include "daemon/core/command/outcome.h"

namespace conclave::daemon::zookeeper {

/// `left`: the writes at the end of the batch that were too much work for one command. The
/// connection proposes them again in its next batch.
inline Outcome applied_batch(std::size_t left) { return {.done = true, .fence = left}; }
inline std::size_t writes_left(const Outcome& outcome) { return outcome.fence; }

}  // namespace conclave::daemon::zookeeper
