#include "daemon/operations/verification/schedule.h"

#include <algorithm>

#include "base/core/backoff.h"

namespace conclave::daemon {

std::optional<Nanos> next_verification(const api::VerificationState& state, Nanos interval,
                                       Nanos now) {
  if (interval <= Nanos{} || state.is_running() || state.scheduled_at == Nanos{}) {
    return std::nullopt;
  }
  const Nanos last = state.last ? state.ended_at : state.scheduled_at;
  if (last - now > interval) return now;
  const Backoff retry{verification_retry_min, interval};
  const Nanos pause = state.not_passed > 0 ? retry.delay(state.not_passed) : interval;
  return last + std::min(pause, Nanos::max() - last);
}

Nanos verification_age(const api::VerificationState& state, Nanos now) {
  const Nanos since = state.passed_at != Nanos{} ? state.passed_at : state.scheduled_at;
  return since == Nanos{} ? Nanos{} : std::max(now - since, Nanos{});
}

}  // namespace conclave::daemon
