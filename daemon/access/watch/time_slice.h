#pragma once

/// What telling many people something may take of a loop in one go, before others get their turn.

#include <chrono>

namespace conclave::daemon {

class TimeSlice {
 public:
  void note_told() { ++told_; }
  bool is_used_up() const { return told_ >= told_max || std::chrono::steady_clock::now() >= end_; }

 private:
  /// Each answer takes its time later, when it is sent, and most who are told ask again at once:
  /// were there more, these would all stand before a request that comes now.
  static constexpr int told_max = 16;
  static constexpr std::chrono::milliseconds time_max{1};

  std::chrono::steady_clock::time_point end_ = std::chrono::steady_clock::now() + time_max;
  int told_ = 0;
};

}  // namespace conclave::daemon
