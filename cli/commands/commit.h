#pragma once

/// The commit that the program was built from. cmake/WriteCommit.cmake writes the definition.

#include <string_view>

namespace conclave::cli {

/// Twelve hexadecimal digits, followed by "+modified" if tracked files differed from the commit.
/// Empty if the source came neither from a clone nor from `git archive`.
std::string_view source_commit();

}  // namespace conclave::cli
