#pragma once

/// Invariant of every state: index rows and counters agree with a scan of the tables.

#include "daemon/core/store/rows.h"

namespace conclave::daemon {

void expect_consistent(const ReadRows& rows);

}  // namespace conclave::daemon
