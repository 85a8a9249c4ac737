#pragma once

/// Decides whether an agent follows a server of another epoch than its own. Pure.

#include <algorithm>
#include <cstdint>
#include <map>

#include "base/core/duration.h"

namespace conclave::daemon {

struct AgentContact {
  bool works = false;     ///< The agent's last renewal has reached a leader.
  Nanos last{};           ///< Boot time of the last renewal that did; zero = none.
  bool has_tried = true;  ///< False from the start until the stored servers were asked.
};

class Takeover {
 public:
  /// If the agent's leader has worked beside the other history, it may be away this long, as for an
  /// election or a restart. Otherwise the agent follows as soon as it has no leader.
  static constexpr Nanos patience = std::chrono::minutes(1);

  bool is_permitted(std::uint64_t epoch, AgentContact contact, Nanos now) {
    if (first_seen_.size() > epochs_max) first_seen_.clear();
    const Nanos first_seen = first_seen_.try_emplace(epoch, now).first->second;
    return is_adrift(contact, now) ||
           (contact.has_tried && !contact.works && contact.last <= first_seen);
  }

  /// The agent's history seems to have ended, so it may even return to an earlier one.
  bool is_adrift(AgentContact contact, Nanos now) const {
    return contact.has_tried && !contact.works &&
           (released_at_ > contact.last || now - std::max(contact.last, joined_at_) >= patience);
  }
  /// One of the agent's servers has given way.
  void release(Nanos now) { released_at_ = now; }
  /// The agent has started, or has changed its history.
  void join(Nanos now) {
    joined_at_ = now;
    released_at_ = {};
  }

 private:
  static constexpr std::size_t epochs_max = 64;  ///< Beyond this, all are forgotten.

  std::map<std::uint64_t, Nanos> first_seen_;
  Nanos joined_at_{};
  Nanos released_at_{};
};

}  // namespace conclave::daemon
