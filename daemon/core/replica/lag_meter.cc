#include "daemon/core/replica/lag_meter.h"

namespace conclave::daemon {

void LagMeter::observe(std::uint64_t tick, std::uint64_t committed, std::uint64_t reached) {
  while (!waiting_.empty() && waiting_.front().index <= reached) waiting_.pop_front();
  if (committed > (waiting_.empty() ? reached : waiting_.back().index))
    waiting_.push_back({tick, committed});
  while (waiting_.size() > 1 && tick - waiting_[1].tick >= behind_ticks) waiting_.pop_front();
  const std::uint64_t lag = waiting_.empty() ? 0 : tick - waiting_.front().tick;
  is_behind_ = lag >= (is_behind_ ? recovered_ticks : behind_ticks);
}

}  // namespace conclave::daemon
