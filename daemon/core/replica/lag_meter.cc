#include "daemon/core/replica/lag_meter.h"

#include <algorithm>
#include <chrono>

namespace conclave::daemon {

std::uint64_t LagMeter::limit_for(Nanos tick, Nanos read_timeout) {
  constexpr Nanos limit_min = std::chrono::milliseconds(2'500);
  const Nanos limit = std::max(read_timeout / 4 * 3, limit_min);
  return std::min(static_cast<std::uint64_t>(limit / tick), behind_ticks);
}

void LagMeter::observe(std::uint64_t tick, std::uint64_t committed, std::uint64_t reached) {
  while (!waiting_.empty() && waiting_.front().index <= reached) waiting_.pop_front();
  if (committed > (waiting_.empty() ? reached : waiting_.back().index))
    waiting_.push_back({tick, committed});
  while (waiting_.size() > 1 && tick - waiting_[1].tick >= limit_ticks_) waiting_.pop_front();
  const std::uint64_t lag = waiting_.empty() ? 0 : tick - waiting_.front().tick;
  is_behind_ = lag >= (is_behind_ ? limit_ticks_ * 3 / 10 : limit_ticks_);
}

}  // namespace conclave::daemon
