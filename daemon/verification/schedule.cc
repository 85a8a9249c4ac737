#include "daemon/verification/schedule.h"

#include <algorithm>
#include <cstdint>

namespace conclave::daemon {

std::optional<Nanos> next_verification(const api::VerificationState& state, Nanos interval,
                                       Nanos now) {
  if (interval <= Nanos{} || state.is_running() || state.scheduled_at == Nanos{}) {
    return std::nullopt;
  }
  const Nanos last = state.last ? state.ended_at : state.scheduled_at;
  if (last - now > interval) return now;
  Nanos pause = interval;
  if (state.not_passed > 0) {
    constexpr std::uint64_t doublings_max = 16;
    const std::int64_t factor = std::int64_t{1} << std::min(state.not_passed - 1, doublings_max);
    pause = std::min(interval, verification_retry_min * factor);
  }
  return last + std::min(pause, Nanos::max() - last);
}

Nanos verification_age(const api::VerificationState& state, Nanos now) {
  const Nanos since = state.passed_at != Nanos{} ? state.passed_at : state.scheduled_at;
  return since == Nanos{} ? Nanos{} : std::max(now - since, Nanos{});
}

}  // namespace conclave::daemon
