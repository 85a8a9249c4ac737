#pragma once

/// The commands about locks with a queue, which are part of the log's schema like those in
/// command.h.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/field.h"
#include "daemon/command/feature_level.h"
#include "daemon/command/operation.h"

namespace conclave::daemon {

/// A request for one or more locks, all or none: a claim. daemon/state/locks/lock.h says who gets
/// them when.
///
/// Outcome::done: it holds them, under the token Outcome::fence. Not done: it waits in the queue
/// under that number, or, if that is 0, was refused. Its stake has the number Outcome::revision.
struct TakeLock {
  static constexpr std::uint32_t record_tag = 22;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level = locks_level;
  bool adds_to_state() const { return true; }

  std::vector<std::string> locks;
  /// So many may hold each of them at the same time, this one included; 0 = any number.
  std::uint64_t limit = 1;
  std::string owner;  ///< Who has locks already gets them again; "" = nobody who is known.
  std::string text;   ///< What the holder says about himself.
  // It lasts as long as this session, or for this time unless renewed, from when it is granted.
  std::string session;
  std::uint64_t ttl_ms = 0;
  /// It waits if it has to, but no longer than this session lives; "" = it does not wait.
  std::string waits_by;
  /// Instead of session or time: the lock is a token bucket, to which a place comes back so often.
  /// Since buckets_level.
  std::uint64_t refill_us = 0;
  // Since release_0_3_level.
  std::string label;  ///< Names the holder like `owner`, and has no other effect.
  /// If it has to wait, its stake ends with `waits_by` even after the grant, until RenewLock
  /// confirms it. So a grant that no client has learnt of does not last.
  bool is_provisional = false;

  friend bool operator==(const TakeLock&, const TakeLock&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(1, "Locks", &TakeLock::locks),
                           field(2, "Limit", &TakeLock::limit),
                           field(3, "Owner", &TakeLock::owner),
                           field(4, "Text", &TakeLock::text),
                           field(5, "Session", &TakeLock::session),
                           field(6, "TTL", &TakeLock::ttl_ms),
                           field(7, "WaitsBy", &TakeLock::waits_by),
                           field(8, "Refill", &TakeLock::refill_us),
                           field(9, "Label", &TakeLock::label),
                           field(10, "Provisional", &TakeLock::is_provisional)};
  }
};

/// Gives locks back, or leaves the queue. Outcome::done is false if there is no such claim or
/// stake.
struct ReleaseLock {
  static constexpr std::uint32_t record_tag = 23;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level = locks_level;
  bool adds_to_state() const { return false; }

  std::string lock;  ///< One of the claim's.
  std::uint64_t fence = 0;
  std::uint64_t hold = 0;     ///< 0 = the newest; the locks are free when there is none left.
  bool all = false;           ///< All stakes, whoever has them.
  bool only_waiting = false;  ///< Not if it holds them by now.

  friend bool operator==(const ReleaseLock&, const ReleaseLock&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "Lock", &ReleaseLock::lock), field(2, "Fence", &ReleaseLock::fence),
        field(3, "Stake", &ReleaseLock::hold), field(4, "All", &ReleaseLock::all),
        field(5, "OnlyWaiting", &ReleaseLock::only_waiting)};
  }
};

/// Begins a holder's time anew, and may change his text. Outcome::done is false if he does not hold
/// the lock any more.
struct RenewLock {
  static constexpr std::uint32_t record_tag = 24;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level = locks_level;
  bool adds_to_state() const { return false; }

  std::string lock;  ///< As in ReleaseLock.
  std::uint64_t fence = 0;
  std::uint64_t ttl_ms = 0;         ///< 0 = as before.
  std::optional<std::string> text;  ///< nullopt = as before.
  std::uint64_t confirms = 0;  ///< The provisional stake with this number. Since release_0_3_level.

  friend bool operator==(const RenewLock&, const RenewLock&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(1, "Lock", &RenewLock::lock), field(2, "Fence", &RenewLock::fence),
                           field(3, "TTL", &RenewLock::ttl_ms), field(4, "Text", &RenewLock::text),
                           field(5, "Confirms", &RenewLock::confirms)};
  }
};

/// Begins a carrier: the lease by which a node keeps the claims of its clients' connections alive
/// (api/locks/connection_locks.h). TakeLock names it like a session, and the leader renews and ends
/// it like one. No client can see, use or destroy it.
struct OpenConnectionLease {
  static constexpr std::uint32_t record_tag = 30;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level = release_0_3_level;
  bool adds_to_state() const { return true; }

  std::string id;   ///< Begins with connection_lease_prefix (daemon/tables/locks.h).
  std::string ttl;  ///< As that of a session.

  friend bool operator==(const OpenConnectionLease&, const OpenConnectionLease&) = default;
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "ID", &OpenConnectionLease::id),
                           api::field(2, "TTL", &OpenConnectionLease::ttl)};
  }
};

/// Ends stakes whose time is over, and whatever else has a deadline (daemon/state/overdue.h).
/// Proposed by the leader when the first has come.
struct EndOverdue {
  static constexpr std::uint32_t record_tag = 25;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level = locks_level;
  bool adds_to_state() const { return false; }

  friend bool operator==(const EndOverdue&, const EndOverdue&) = default;
  static constexpr auto fields() { return api::FieldTable<>{}; }
};

}  // namespace conclave::daemon
