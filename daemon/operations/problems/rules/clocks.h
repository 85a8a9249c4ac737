#pragma once

/// Clocks that are so wrong that nodes cannot connect, and so cannot compare them.

#include "daemon/operations/problems/rules/rule.h"

namespace conclave::daemon::problems {

std::span<const Rule> clock_rules();

/// The lines about clocks that were set in the last day. A step may be a correction, so it is no
/// problem by itself.
std::vector<std::string> clock_notes(const Facts& facts);

}  // namespace conclave::daemon::problems
