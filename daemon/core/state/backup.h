#pragma once

/// What other commands tell scheduled backups. Both do nothing while backups are off.

#include "daemon/core/state/step.h"

namespace conclave::daemon {

/// Makes a snapshot due.
void request_backup(Step& step);
/// Values were purged from the history, so they must not be stored from now on.
void note_purge(Step& step);

}  // namespace conclave::daemon
