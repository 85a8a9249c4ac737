#pragma once

/// Reads the file of `etcdctl snapshot save`, or the database in a member's data directory.

#include <cstdint>
#include <string_view>
#include <vector>

#include "api/formats/etcd/schema.h"
#include "base/core/result.h"

namespace conclave::api::etcd {

struct Snapshot : SnapshotFacts {
  /// By revision, with at most one version of a key in each. Version 0 is a deletion.
  std::vector<KeyValueView> versions = {};
  bool has_checksum = false;  ///< A database that was copied from a data directory has none.

  /// The keys that exist at a revision from `compacted` on, in ascending order.
  std::vector<KeyValueView> keys_at(std::int64_t at) const;
};

/// Checks all of the file. The result borrows from `bytes`. An error's message follows the file's
/// name, as in "is truncated".
Result<Snapshot> read_snapshot(std::string_view bytes);

}  // namespace conclave::api::etcd
