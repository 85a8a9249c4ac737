#include "daemon/agentless/failure_guard.h"

namespace conclave::daemon::agentless {

void FailureGuard::count(bool can_deregister, bool is_failing, std::int64_t change) {
  const auto add = [&](Tally& tally) {
    tally.checks += change;
    if (is_failing) tally.failing += change;
  };
  add(all_);
  if (can_deregister) add(deregistering_);
}

void FailureGuard::look(Nanos now) {
  if (all_.checks >= all_failing_min && all_.failing == all_.checks) all_failed_at_ = now;
  if (deregistering_.failing >= failing_min &&
      deregistering_.failing * 100 > deregistering_.checks * failing_percent)
    many_failed_at_ = now;
}

bool FailureGuard::holds(Nanos due, Nanos recovery, Nanos now) const {
  const auto is_recent = [&](std::optional<Nanos> at) { return at && now <= *at + recovery; };
  return is_recent(all_failed_at_) || (is_recent(many_failed_at_) && now < due + hold_max);
}

}  // namespace conclave::daemon::agentless
