#pragma once

/// The node as the system is going to run it: in its unit, or with -dir as the caller. Setup does
/// not predict what the node may do there, but tries it (setup_trial.h).

#include <optional>
#include <ostream>
#include <string>

#include "cli/setup/cluster_file.h"
#include "cli/setup/unit.h"

namespace conclave::cli::setup {

/// A directory that the node writes to, and what the host still lacks for that.
struct WritableDirectory {
  std::string path = {};  ///< "" for a bucket.
  bool exists = false;
  std::optional<DropIn> drop_in = {};
};

/// A view of a Host. No call waits for a backup mount for longer than `timeout` at a time.
struct Service {
  const std::optional<Unit>& unit;
  const ClusterFile& file;
  const AgentConfig& config;
  Account account;
  Nanos timeout;
  std::ostream& warnings;

  WritableDirectory data_directory() const;
  Result<WritableDirectory> backup_directory(const std::string& destination) const;
  /// Creates a missing directory for the account.
  Result<void> provide(const std::string& directory) const;

  /// These two leave the host as it was. An error says what to do.
  Result<void> try_node() const;
  Result<void> try_backups(const std::string& destination) const;
};

}  // namespace conclave::cli::setup
