#pragma once

/// A queue of messages for one link, limited in number and bytes. Pure.

#include <cstdint>
#include <deque>

#include "raft/core/message.h"

namespace conclave::raft {

struct LaneLimits {
  std::uint32_t messages_max = 0;
  std::uint64_t bytes_max = UINT64_MAX;  ///< Payload bytes; a single message may be larger.
};

class Lane {
 public:
  explicit Lane(LaneLimits limits) : limits_(limits) {}

  /// Returns how many of the oldest messages were dropped.
  std::uint32_t push(Message message);
  Message pop();
  void clear();

  bool empty() const { return messages_.empty(); }

 private:
  const LaneLimits limits_;
  std::deque<Message> messages_;
  std::uint64_t bytes_ = 0;
};

/// The priority of a message. Whatever elections, leases and the commit index wait for is urgent.
/// Messages with entries keep their order among each other.
enum class Urgency : std::uint8_t { urgent, bulk, snapshot };
Urgency urgency_of(const Message& message);

}  // namespace conclave::raft
