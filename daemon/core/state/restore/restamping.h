#pragma once

/// What becomes of a snapshot's rows when an operator puts it in the place of the state, or when a
/// cluster is recovered or rebuilt. The revision goes ahead of both states (counters.h), and every
/// row is stamped with it, so that no client that waits with an older index misses anything and
/// none spins. Pure, so that every server makes the same state of the same file.
///
/// policy.h says what becomes of each table. Tombstones are gone, and the index floor stands for
/// them; changes are gone, and a client that resumes at an older revision is told of the gap.
///
/// The snapshot's fair locks are dropped. The present holders are still at work, so their lock
/// requests remain, marked as revoked, until they expire. grace.h covers all other holders.

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/model/kv.h"
#include "api/model/member.h"
#include "base/core/result.h"
#include "daemon/core/state/restore/counters.h"
#include "daemon/core/state/restore/grace.h"
#include "daemon/core/store/rows.h"
#include "daemon/core/tables/kv.h"
#include "daemon/core/tables/locks.h"
#include "daemon/core/tables/meta.h"

namespace conclave::daemon {

/// Keys and rows.
using RowList = std::vector<std::pair<std::string, std::string>>;

/// What is kept of the state that is replaced.
struct RestoreBasis {
  std::uint64_t revision = 0;
  std::uint64_t revision_floor = 0;  ///< Of the command.
  std::uint64_t feature_level = 0;
  std::uint64_t cluster_time_ms = 0;
  /// Of the tables that stay: key and row, in ascending order of keys.
  /// Such a row also takes the place of the snapshot's row with the same key.
  RowList present;
  std::vector<LockRequest> holders;
  std::int64_t etcd_revision = 0;  ///< 0 = the etcd keyspace was never used.

  /// Without them, the members below are empty: the log may have restores of earlier releases.
  std::optional<RestoreRules> rules;
  Holdings holdings;
  std::set<std::string, std::less<>> sessions;  ///< Their ids.
  GraceTimes grace_left = {};                   ///< Of an earlier restore.
  bool is_successor = false;
};
/// `cluster_time_ms`: of the entry that restores.
RestoreBasis restore_basis(const ReadRows& present, std::uint64_t cluster_time_ms,
                           const std::optional<RestoreRules>& rules = {});

/// The rows of the tables of locks, in any order. `now_ms`: the restored state's cluster time.
RowList revoked_locks(const RestoreBasis& basis, std::uint64_t now_ms, std::uint64_t revision);

/// The summary of the etcd keyspace if the snapshot has none, so that its revision does not go
/// back.
std::string empty_etcd_summary(const RestoreBasis& basis, std::uint64_t revision);

/// Whether the row belongs to the etcd keyspace or the ZooKeeper tree. Such a row stays when a file
/// in Consul's format is restored.
bool is_beyond_consul(std::string_view key, std::string_view row);

/// Takes a snapshot's rows in ascending order of their keys, the first of which is Meta.
class Restamping {
 public:
  explicit Restamping(const RestoreBasis& basis) : basis_(basis), lost_(basis.holdings) {}

  /// The row as the restored state has it, valid until the next call; nullopt: it has none. Error
  /// `corrupt`: this version cannot read it; then nothing may be put in place.
  using Restored = Result<std::optional<std::string_view>>;
  Restored row(std::string_view key, std::string_view row);
  /// Of the restored state; known once Meta was seen.
  std::uint64_t revision() const { return revision_; }
  /// Known once the row after Meta was seen.
  std::uint64_t cluster_time_ms() const { return cluster_time_ms_; }
  bool saw_meta() const { return revision_ != 0; }

  // These two are known once all rows before Table::grace_periods were seen.
  GraceTimes grace_times() const;
  /// The rows of daemon/core/tables/restore_aftermath.h, in any order.
  RowList aftermath() const;

 private:
  Restored stamp(std::string_view key, std::string_view row);
  /// Learns of holders and members from the row. False: the restored state does not have it.
  bool observe(std::string_view key, std::string_view row);
  /// Keeps a lock that was released since the snapshot from coming back.
  void correct(KvView& entry);
  void correct(api::Session& session) const;
  // One for each word in the column `restore` of daemon/core/tables/registry.h.
  template <class Row>
  Restored stamped(std::string_view row);
  template <class Row>
  Restored kept(std::string_view row);
  template <class Row>
  Restored dropped(std::string_view row);
  /// The caller puts in the rows of RestoreBasis.
  template <class Row>
  Restored present(std::string_view row);

  const RestoreBasis& basis_;
  std::uint64_t revision_ = 0;
  std::uint64_t cluster_time_ms_ = basis_.cluster_time_ms;
  std::uint64_t feature_level_ = 0;
  std::string changed_;
  Holdings lost_;  ///< The present ones that the snapshot has not shown so far.
  std::set<std::string, std::less<>> released_;  ///< Keys of rows of kv_by_session.
  GraceTimes longest_leases_ = {};
  std::vector<api::Member> members_;
};

}  // namespace conclave::daemon
