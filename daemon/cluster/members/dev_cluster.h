#pragma once

/// A -dev server founds a new cluster at each start, so its agents must not be bound to the last
/// one. They know such a cluster by the first half of its ID. The other half stays random, which
/// keeps the logs of two -dev servers apart. Pure.

#include <algorithm>
#include <cstdint>

#include "base/core/uuid.h"

namespace conclave::daemon {

inline UuidBytes as_dev_cluster(UuidBytes id) {
  std::fill_n(id.begin(), id.size() / 2, std::uint8_t{0xde});
  return id;
}

/// A cluster that was rebuilt from a -dev server's snapshot keeps the ID, but is meant to last.
inline bool is_dev_cluster(const UuidBytes& id, std::uint64_t epoch) {
  return epoch == 0 && id == as_dev_cluster(id);
}

}  // namespace conclave::daemon
