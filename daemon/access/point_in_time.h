#pragma once

/// Which earlier state a read asks for.

#include <cstdint>
#include <optional>

#include "base/core/result.h"
#include "daemon/tables/history/history.h"

namespace conclave::daemon {

/// A revision, or a time by which to find it.
struct PointInTime {
  std::uint64_t revision = 0;
  std::optional<std::uint64_t> unix_ms = std::nullopt;

  /// A revision that the history has; else Reason::compacted or Reason::future_revision.
  Result<std::uint64_t> find(const History& history) const;
};

}  // namespace conclave::daemon
