#pragma once

/// Reads one part of a state file, in our format or Consul's, into memory. Blocking.

#include <string>

#include "base/run/file.h"
#include "cli/offline/part/difference.h"

namespace conclave::cli {

/// The keys are moved to the part `to`. `directory` is for a temporary file.
Result<PartIndex> read_snapshot_part(Descriptor state, const daemon::StatePart& part,
                                     const std::string& to, const std::string& directory);

}  // namespace conclave::cli
