#include "daemon/cluster/members/leases/lease_rule.h"

#include <algorithm>

namespace conclave::daemon {

Nanos lease_for_fleet(std::size_t agents, FleetSizes sizes) {
  if (agents < sizes.paced_from) return {};
  const Nanos in_proportion = default_node_lease * static_cast<std::int64_t>(agents) /
                              static_cast<std::int64_t>(sizes.stretched_above);
  return std::clamp<Nanos>(std::chrono::ceil<std::chrono::seconds>(in_proportion),
                           default_node_lease, stretched_lease_max);
}

Nanos next_renewal_in(Nanos lease, Nanos now, std::uint64_t draw) {
  const Nanos period = renewal_period(lease);
  const Nanos until_last_slot = period - (now + period) % renewal_slot;
  const auto slots = static_cast<std::uint64_t>(period / 4 / renewal_slot);
  return until_last_slot - renewal_slot * static_cast<std::int64_t>(draw % slots);
}

}  // namespace conclave::daemon
