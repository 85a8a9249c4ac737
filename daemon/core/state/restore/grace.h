#pragma once

/// The rule that keeps a lock from having two holders when a state is replaced.
///
/// A holder that the new state lacks may not learn of that, and works until its lease ends. So no
/// lock of its kind is granted for that long: a *grace period*, as in NFS and Chubby. It covers the
/// whole kind, because the recipes of etcd and ZooKeeper give each contender a key of its own. If
/// the new state has all holders, there is none. Pure.

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "api/etcd/kv.h"
#include "daemon/core/command/command.h"
#include "daemon/core/state/step.h"
#include "daemon/core/tables/restore_aftermath.h"

namespace conclave::daemon {

/// A longer lease counts as this, so that one client cannot stop all locks for hours.
inline constexpr std::uint64_t grace_ms_max = 300'000;
/// For holders that no state knows, the longest lease in the snapshot counts, within these bounds.
inline constexpr std::uint64_t unknown_grace_ms_min = 15'000;
inline constexpr std::uint64_t unknown_grace_ms_max = 60'000;
/// How long a holder without a TTL gets to learn of the restore and end its work.
inline constexpr std::uint64_t untimed_grace_ms = 10'000;

/// A duration in ms for each LockKind.
using GraceTimes = std::array<std::uint64_t, lock_kinds.size()>;

struct Holding {
  LockKind kind = {};
  std::uint64_t lease_ms = 0;
  /// A semaphore lists its holders in another key, so the restored state may have this key and
  /// still lack its holder.
  bool is_of_semaphore = false;
};
/// The keys and nodes that sessions and short leases hold, by the key of the row that says so.
/// Fair locks are not among them: their holders stay, revoked (restamping.h).
using Holdings = std::map<std::string, Holding, std::less<>>;
Holdings holdings_in(const ReadRows& rows);

/// If the row is a session or a lease, raises `longest` to its length.
void note_lease(std::string_view key, std::string_view row, GraceTimes& longest);

/// Whether a grace period holds the write back.
bool is_withheld(const ReadRows& rows, const api::etcd::TxnRequest& txn);
bool is_withheld(const ReadRows& rows, const ZkWrite& write);
/// `stored`: the value that a check-and-set replaces.
bool is_withheld(const ReadRows& rows, const KvOp& cas, std::string_view stored);

/// A sentence for a report; "" if all times are 0.
std::string describe_grace(const GraceTimes& times);

/// Begins or prolongs a grace period, unless `length_ms` is 0.
void begin_grace(Step& step, LockKind kind, std::uint64_t length_ms);
/// Ends one grace period that is over. False: there is none.
bool end_overdue_grace(Step& step, std::uint64_t through_ms);

}  // namespace conclave::daemon
