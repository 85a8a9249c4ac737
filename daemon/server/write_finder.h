#pragma once

/// Finds the last write of a client in this server's log. It works only when asked, so writes cost
/// nothing more, and the answer survives a restart. Main thread.

#include <optional>
#include <string>
#include <utility>

#include "base/run/loop.h"
#include "daemon/cluster/members/history/evidence.h"
#include "raft/core/node.h"
#include "raft/wal/format.h"

namespace conclave::daemon {

class WriteFinder {
 public:
  WriteFinder(Loop& main, std::string wal_directory)
      : main_(main), directory_(std::move(wal_directory)) {}

  /// Uncommitted entries count too. If entries are no longer in memory, it returns nullopt and
  /// searches the files for a later call.
  std::optional<LastWrite> find(const raft::Node& node, const raft::LogIdentity& identity);

 private:
  Task<void> search_files(raft::LogIdentity identity, raft::Index through);

  Loop& main_;
  const std::string directory_;
  raft::Index searched_;  ///< `last_` accounts for the log up to this committed entry.
  LastWrite last_;
  bool is_searching_ = false;
};

}  // namespace conclave::daemon
