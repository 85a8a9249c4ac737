#pragma once

/// Commands that work on files of a server that does not run, rather than on an agent's HTTP API.

#include "cli/commands/command.h"

namespace conclave::cli {

/// `operator recover`: rebuilds a quorum from the one survivor whose data directory this is.
int run_operator_recover(Terminal& terminal, const Arguments& arguments);
/// `snapshot inspect`: what is in a saved snapshot.
int run_snapshot_inspect(Terminal& terminal, const Arguments& arguments);
/// `backup list`, `verify` and `restore`, which read the destination of scheduled backups.
CommandFunction run_backup_list;
CommandFunction run_backup_verify;
CommandFunction run_backup_restore;

}  // namespace conclave::cli
