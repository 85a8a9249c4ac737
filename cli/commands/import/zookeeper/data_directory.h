#pragma once

/// Reads a ZooKeeper server's data directory, also while the server runs. The tree and one file at
/// a time are held in memory.

#include <cstdint>
#include <iosfwd>
#include <string>

#include "base/core/result.h"
#include "cli/commands/import/zookeeper/data_tree.h"

namespace conclave::cli {

struct ZooKeeperData {
  ZooKeeperContent content;
  std::string snapshot;  ///< The name of the file that was used; "" = none.
  std::uint64_t transactions = 0;
  std::uint64_t last_zxid = 0;
  /// The start of the next epoch: no client of this ensemble has seen a higher zxid.
  std::uint64_t finishes_at = 0;
};

/// Each directory may also be named by its `version-2`. Snapshots that are skipped are reported on
/// `err`.
Result<ZooKeeperData> read_zookeeper_data(const std::string& data_dir, const std::string& log_dir,
                                          std::ostream& err);

}  // namespace conclave::cli
