#pragma once

/// What `snapshot restore` and `backup restore` do with -keyspace, and the flags that they share.

#include <optional>
#include <string>
#include <vector>

#include "base/run/file.h"
#include "cli/commands/command.h"
#include "daemon/state/restore/part.h"

namespace conclave::cli {

/// `own`, followed by the shared flags.
std::vector<FlagSpec> with_restore_flags(std::vector<FlagSpec> own);

/// Checks the shared flags. nullopt: the whole state is to be replaced.
Result<std::optional<daemon::StatePart>> chosen_part(const ParsedFlags& flags);

/// Prints the differences between the state file and the cluster, and writes them. Returns the exit
/// code.
Result<int> restore_part(const Invocation& call, const daemon::StatePart& part, Descriptor state);

}  // namespace conclave::cli
