#pragma once

#include <memory>

#include "daemon/core/store/store.h"

namespace conclave::daemon {

/// Presents rows in memory as a ReadSnapshot, without copying them.
inline ReadSnapshot snapshot_of_rows(const ReadRows& rows) {
  struct View final : ReadSnapshot::Impl {
    explicit View(const ReadRows& all) : viewed(all) {}
    const ReadRows& rows() const override { return viewed; }
    AppliedPosition applied() const override { return {}; }
    const ReadRows& viewed;
  };
  return ReadSnapshot(std::make_unique<View>(rows));
}

}  // namespace conclave::daemon
