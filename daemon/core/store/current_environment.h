#pragma once

/// The environment that counts, as the store and all its readers share it. When another generation
/// takes its place, all readers let go of it at once, even idle ones. The last open snapshot then
/// closes and removes it. Any thread.

#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "daemon/core/store/environment.h"

namespace conclave::daemon {

class SnapshotPool;  ///< lmdb_reader.cc
class Uncommitted;

class CurrentEnvironment {
 public:
  explicit CurrentEnvironment(std::shared_ptr<Environment> environment)
      : environment_(std::move(environment)) {}

  /// A pool for snapshots of the present environment.
  std::shared_ptr<SnapshotPool> make_pool();
  void replace(std::shared_ptr<Environment> environment);

 private:
  std::mutex mutex_;
  std::shared_ptr<Environment> environment_;
  std::vector<std::weak_ptr<SnapshotPool>> pools_;
};

// --- lmdb_reader.cc

/// A loop's reader. Its snapshots reset and renew their LMDB transactions and cursors instead of
/// making new ones. Without `uncommitted`, they show only what LMDB has committed.
std::unique_ptr<Reader> make_lmdb_reader(std::shared_ptr<CurrentEnvironment> current,
                                         std::shared_ptr<const Uncommitted> uncommitted = nullptr);

/// A snapshot that belongs to no reader: any thread may use it and let go of it.
ReadSnapshot open_detached(const std::shared_ptr<Environment>& environment);

}  // namespace conclave::daemon
