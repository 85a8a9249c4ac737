#pragma once

/// Copies one etcd keyspace to another. The source is only read.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/etcd/import.h"
#include "cli/commands/import/etcd/etcd_store.h"

namespace conclave::cli {

/// Into Conclave, which takes the source's revisions. Its clients cannot write until finish().
/// Every step may be repeated, also by a later run.
class EtcdMirror {
 public:
  EtcdMirror(EtcdStore& from, EtcdStore& to, std::uint64_t source_id)
      : from_(from), to_(to), source_id_(source_id) {}

  /// Makes the destination as current as the source is now, and returns how many keys or changes
  /// that took. It copies all keys first, and again if the source has compacted changes that are
  /// missing.
  Result<std::uint64_t> catch_up();
  /// Copies the leases with their remaining time, and opens the destination. Returns its revision.
  Result<std::int64_t> finish();

  /// The source's revision that the destination has.
  std::int64_t revision() const { return revision_; }
  std::size_t leases() const { return leases_; }

 private:
  Result<std::uint64_t> copy_all(std::int64_t revision);
  Result<std::uint64_t> copy_changes(std::int64_t revision);
  Result<std::int64_t> send(api::etcd::ImportRequest request);

  EtcdStore& from_;
  EtcdStore& to_;
  const std::uint64_t source_id_;
  std::int64_t revision_ = 0;  ///< 0 = all keys must be copied.
  std::optional<api::GrpcClient::StreamId> watch_;
  std::size_t leases_ = 0;
};

/// Into a real etcd, by ordinary writes: keys get new revisions, and leases their ids and full
/// TTLs. Returns the destination's revision afterwards.
Result<std::int64_t> copy_by_writes(EtcdStore& from, std::int64_t revision, EtcdStore& to);

struct EtcdComparison {
  std::uint64_t keys = 0;
  std::uint64_t differences = 0;
  std::vector<std::string> examples = {};  ///< The first differences, as sentences.
};

Result<EtcdComparison> compare_keys(EtcdKeyReader from, EtcdKeyReader to, bool with_revisions);

}  // namespace conclave::cli
