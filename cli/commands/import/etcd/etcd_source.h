#pragma once

/// What an import reads from: a running etcd or Conclave, or etcd's file. It is only read.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/etcd/import.h"
#include "cli/commands/import/etcd/etcd_file.h"
#include "cli/commands/import/etcd/etcd_store.h"

namespace conclave::cli {

class EtcdSource {
 public:
  /// `directory`: for the temporary snapshot that has the password hashes.
  static Result<EtcdSource> of_store(EtcdStore store, std::string directory);
  static Result<EtcdSource> of_file(const std::string& path);

  /// Exactly one of the two is not nullptr.
  EtcdStore* store() { return store_ ? &*store_ : nullptr; }
  const api::etcd::Snapshot* snapshot() const { return file_ ? &file_->snapshot : nullptr; }

  /// The cluster's id, or one that stands for the file's content.
  std::uint64_t id() const { return id_; }
  /// When the source was opened.
  std::int64_t revision() const { return revision_; }

  EtcdKeyReader keys(std::int64_t revision);
  /// With the time that remains now.
  Result<std::vector<api::etcd::ImportedLease>> leases();
  Result<bool> has_authentication();
  /// The users and roles as they are now. Of a store, this needs root.
  Result<api::etcd::StoredAccess> access();

 private:
  std::optional<EtcdStore> store_;
  std::optional<EtcdFile> file_;
  std::string directory_;
  std::uint64_t id_ = 0;
  std::int64_t revision_ = 0;
  std::optional<api::etcd::StoredAccess> downloaded_;
};

}  // namespace conclave::cli
