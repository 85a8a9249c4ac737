#pragma once

/// What becomes of a snapshot's rows when an operator puts it in the place of the state, or when a
/// quorum is rebuilt from one survivor: the revision goes 2^40 ahead of both, and every row is
/// stamped with it, so that no client that waits with an older index misses anything and none
/// spins. Pure, so that every server makes the same state of the same file.
///
/// The column `restore` of daemon/tables/registry.h says what becomes of each table. Members and
/// security are the present state's, because they describe this cluster. Tombstones are gone, and
/// the index floor stands for them; changes are gone, and whoever resumes at an older revision is
/// told of the gap.
///
/// The snapshot's locks are dropped. The present holders are still at work, so their lock requests
/// remain, marked as revoked, until they expire.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "daemon/store/rows.h"
#include "daemon/tables/locks.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

/// How far the revision goes ahead. After thousands of restores it is still exact in JSON's
/// doubles.
inline constexpr std::uint64_t restore_revision_step = 1ull << 40;

/// The value for Restore::revision_floor. Two clusters that are restored from one backup know
/// nothing of each other, so only the clock can give the later one the higher fences. It rises by a
/// million a second, faster than any cluster writes, and is exact in JSON's doubles until 2300.
std::uint64_t revision_floor_at(Nanos unix_now);

/// What is kept of the state that is replaced.
struct RestoreBasis {
  std::uint64_t revision = 0;
  std::uint64_t revision_floor = 0;  ///< Of the command.
  std::uint64_t feature_level = 0;
  std::uint64_t cluster_time_ms = 0;
  /// Of the tables that stay: key and row, in ascending order of keys.
  /// Such a row also takes the place of the snapshot's row with the same key.
  std::vector<std::pair<std::string, std::string>> present;
  std::vector<LockRequest> holders;
  std::int64_t etcd_revision = 0;  ///< 0 = the etcd keyspace was never used.
};
/// `cluster_time_ms`: of the entry that restores.
RestoreBasis restore_basis(const ReadRows& present, std::uint64_t cluster_time_ms);

/// The rows of the tables of locks, in any order. `now_ms`: the restored state's cluster time.
std::vector<std::pair<std::string, std::string>> revoked_locks(const RestoreBasis& basis,
                                                               std::uint64_t now_ms,
                                                               std::uint64_t revision);

/// The summary of the etcd keyspace if the snapshot has none, so that its revision does not go
/// back.
std::string empty_etcd_summary(const RestoreBasis& basis, std::uint64_t revision);

/// Takes a snapshot's rows in ascending order of their keys, the first of which is Meta.
class Restamping {
 public:
  explicit Restamping(const RestoreBasis& basis) : basis_(basis) {}

  /// The row as the restored state has it, valid until the next call; nullopt: it has none. Error
  /// `corrupt`: this version cannot read it; then nothing may be put in place.
  using Restored = Result<std::optional<std::string_view>>;
  Restored row(std::string_view key, std::string_view row);
  /// Of the restored state; known once Meta was seen.
  std::uint64_t revision() const { return revision_; }
  /// Known once the row after Meta was seen.
  std::uint64_t cluster_time_ms() const { return cluster_time_ms_; }
  bool saw_meta() const { return revision_ != 0; }

 private:
  Restored stamp(std::string_view key, std::string_view row);
  // One for each word in the column `restore` of daemon/tables/registry.h.
  template <class Row>
  Restored stamped(std::string_view row);
  template <class Row>
  Restored kept(std::string_view row);
  template <class Row>
  Restored dropped(std::string_view row);
  /// Whoever merges puts in the rows of RestoreBasis.
  template <class Row>
  Restored present(std::string_view row);

  const RestoreBasis& basis_;
  std::uint64_t revision_ = 0;
  std::uint64_t cluster_time_ms_ = basis_.cluster_time_ms;
  std::string changed_;
};

}  // namespace conclave::daemon
