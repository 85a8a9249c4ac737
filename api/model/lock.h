#pragma once

/// Locks with a queue, as /v1/lock shows them.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/field.h"

namespace conclave::api {

/// Somebody who holds a lock or waits for it.
struct LockParticipant {
  std::uint64_t fence = 0;  ///< While he waits: the token that he is going to have.
  std::string owner;
  std::string label;
  std::string text;
  std::string since;  ///< Since when he holds it, or waits.
  std::uint64_t limit = 0;
  std::vector<std::string> locks;  ///< All that he wants at a time.
  std::string session;
  std::string ttl;
  std::string refill;       ///< Of a place in a token bucket.
  std::uint64_t times = 0;  ///< How often he has taken it without releasing it.
  bool revoked = false;     ///< By a restore: it only keeps others out until its time is over.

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
  std::vector<LockParticipant> holders;  ///< In the order in which they got it.
  std::uint64_t waiting = 0;
  std::vector<LockParticipant> queue;  ///< The first of those who wait, in order.
  /// Of the owner who was asked for: 0 = he holds it, 1 = he is next; nullopt = neither.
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
  std::uint64_t holding = 0;             ///< How many hold it.
  std::vector<LockParticipant> holders;  ///< The first of them.
  std::uint64_t waiting = 0;

  static constexpr auto fields() {
    return FieldTable{
        field(0, "Lock", &LockSummary::lock), field(0, "Holding", &LockSummary::holding),
        field(0, "Holders", &LockSummary::holders), field(0, "Waiting", &LockSummary::waiting)};
  }
};

}  // namespace conclave::api
