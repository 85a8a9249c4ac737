#pragma once

/// Mistakes in an entry of `retry_join` that Consul ignores, and that are therefore no errors.

#include <string>
#include <vector>

#include "cli/agent/discover/source.h"

namespace conclave::cli::discover {

/// One sentence for each ignored argument of a parsed source. None contains a value. Pure.
std::vector<std::string> warnings_of(const Source& source);

}  // namespace conclave::cli::discover
