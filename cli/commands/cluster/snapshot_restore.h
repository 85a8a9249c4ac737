#pragma once

/// The upload of `snapshot restore`, for commands that make the file themselves.

#include <cstdint>

#include "base/run/file.h"
#include "cli/commands/client_flags.h"

namespace conclave::cli {

/// A snapshot archive, read from the file's current offset.
struct SizedFile {
  Descriptor file;
  std::uint64_t size = 0;
};

/// Restores it, or only asks what a restore would do, and prints the result. Returns the exit code.
Result<int> restore_archive(Terminal& terminal, const AgentClient& client, const SizedFile& archive,
                            bool is_dry_run);

}  // namespace conclave::cli
