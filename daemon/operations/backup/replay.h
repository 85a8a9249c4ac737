#pragma once

/// Reads a cluster's backups: builds the state of a moment, or checks every object. Blocking.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/formats/archive/meta.h"
#include "base/core/result.h"
#include "base/run/file.h"
#include "daemon/operations/backup/repository.h"

namespace conclave::daemon::backup {

struct Reading {
  Repository& repository;
  const Inventory& inventory;
  std::string directory;  ///< For temporary files.
  /// Bytes that are going to be fetched in all, and bytes that were just fetched.
  std::function<void(std::uint64_t)> expect = [](std::uint64_t) {};
  std::function<void(std::uint64_t)> fetched = [](std::uint64_t) {};
  /// Damaged objects that did not end the work.
  std::vector<std::string> damage = {};
  std::size_t fetch_threads = 0;  ///< Objects that are fetched at once; 0 = one, on this thread.
  std::size_t memory_bytes_max = 256 << 20;  ///< Of changes that wait to be merged.
};

struct BuiltState {
  Descriptor file;  ///< A snapshot file.
  api::ArchiveMeta meta;
  Nanos time{};           ///< The moment that it shows.
  Nanos snapshot_time{};  ///< Of the snapshot that it was built on.
  std::uint64_t changes = 0;
  Nanos last_change_time{};
  std::uint64_t epoch = 0;
};
/// `target`: nullopt = the latest state. It never returns an earlier moment instead: the error then
/// names the last one that can be reached.
Result<BuiltState> build_state(Reading& reading, std::optional<Nanos> target);

/// Checks these objects, and adds those that are damaged to Reading::damage. Of encrypted ones it
/// compares only the checksums, unless there is a private key.
Result<void> check_objects(Reading& reading, std::span<const StoredSnapshot> snapshots,
                           std::span<const StoredIncremental> incrementals);

struct Verified {
  std::optional<BuiltState> built = {};  ///< nullopt: there was no key, so only checksums count.
  std::size_t pieces = 0;
  Nanos until{};
};
/// Reads the newest snapshot and the changes after it. Damage that another object makes up for is
/// only added to Reading::damage.
Result<Verified> verify_latest(Reading& reading);

}  // namespace conclave::daemon::backup
