#pragma once

/// Two histories of a cluster may write into its folder until one gives way. Names sort by epoch,
/// but the history that goes on may have the lower one. Pure.

#include <cstdint>
#include <set>

#include "daemon/operations/backup/plan.h"

namespace conclave::daemon::backup {

/// The epochs after whose last object a lower epoch has gone on writing. A stale cluster that
/// starts again cannot cause this, because it ships nothing behind a higher epoch. Epochs of
/// releases up to 0.4.0 are never among them.
std::set<std::uint64_t> outlived_epochs(const Inventory& inventory, Nanos now);

}  // namespace conclave::daemon::backup
