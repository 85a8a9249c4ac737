#pragma once

/// The endpoints that show and shrink the servers' state files. The leader answers both.

#include "daemon/http/handlers.h"

namespace conclave::daemon::defrag {

Handler report;
Handler begin;  ///< It does not wait for the round to end.

}  // namespace conclave::daemon::defrag
