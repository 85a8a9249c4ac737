#pragma once

/// Locks with a queue, as /v1/lock shows them.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/field.h"

namespace conclave::api {

/// A holder of a lock, or a waiter.
struct LockParticipant {
  std::uint64_t fence = 0;  ///< The fencing token; for a waiter, the one it will get.
  std::string owner;
  std::string label;
  std::string text;
  std::string since;  ///< When it acquired the lock or began to wait.
  std::uint64_t limit = 0;
  std::vector<std::string> locks;  ///< All the locks that it requested together.
  std::string session;
  std::string ttl;
  std::string refill;       ///< For a token bucket: the interval at which one slot is refilled.
  std::uint64_t times = 0;  ///< Reentrancy count: acquisitions not yet released.
  bool revoked = false;     ///< Revoked by a restore, but blocks others until it expires.

  static constexpr auto fields() {
    return FieldTable{field(0, "Fence", &LockParticipant::fence),
                      field(0, "Owner", &LockParticipant::owner, Show::omit_empty),
                      field(0, "Label", &LockParticipant::label, Show::omit_empty),
                      field(0, "Text", &LockParticipant::text, Show::omit_empty),
                      field(0, "Since", &LockParticipant::since),
                      field(0, "Limit", &LockParticipant::limit),
                      field(0, "Locks", &LockParticipant::locks),
                      field(0, "Session", &LockParticipant::session, Show::omit_empty),
                      field(0, "TTL", &LockParticipant::ttl, Show::omit_empty),
                      field(0, "Refill", &LockParticipant::refill, Show::omit_empty),
                      field(0, "Times", &LockParticipant::times),
                      field(0, "Revoked", &LockParticipant::revoked, Show::omit_empty)};
  }
};

struct LockInfo {
  std::string lock;
  std::vector<LockParticipant> holders;  ///< In order of acquisition.
  std::uint64_t waiting = 0;
  std::vector<LockParticipant> queue;  ///< The first waiters, in order.
  /// Queue position of the owner named in the request: 0 = holder, 1 = next; nullopt = neither
  /// holding nor waiting.
  std::optional<std::uint64_t> place;

  static constexpr auto fields() {
    return FieldTable{field(0, "Lock", &LockInfo::lock), field(0, "Holders", &LockInfo::holders),
                      field(0, "Waiting", &LockInfo::waiting), field(0, "Queue", &LockInfo::queue),
                      field(0, "Place", &LockInfo::place, Show::omit_empty)};
  }
};

/// An element of /v1/locks.
struct LockSummary {
  std::string lock;
  std::uint64_t holding = 0;             ///< Number of holders.
  std::vector<LockParticipant> holders;  ///< Only the first holders are listed.
  std::uint64_t waiting = 0;

  static constexpr auto fields() {
    return FieldTable{
        field(0, "Lock", &LockSummary::lock), field(0, "Holding", &LockSummary::holding),
        field(0, "Holders", &LockSummary::holders), field(0, "Waiting", &LockSummary::waiting)};
  }
};

}  // namespace conclave::api
