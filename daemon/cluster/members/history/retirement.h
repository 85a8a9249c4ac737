#pragma once

/// Plans `operator retire-history`. The leader of the history that goes on first lifts its
/// counters, and then stops the other's servers, so no client moves to lower counters. Each step
/// can be repeated. Pure.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "api/model/operator.h"
#include "base/core/result.h"
#include "daemon/cluster/members/history/rule.h"
#include "daemon/core/command/cluster_commands.h"

namespace conclave::daemon {

/// The least distance from the counters of a retired history, which writes on until it stops. A
/// lift goes twice as far, so that a second run needs none.
inline constexpr std::int64_t retirement_margin = std::int64_t{1} << 20;

struct RetirementPlan {
  /// The leader comes first. It refuses while it retires this history, so both cannot end.
  std::vector<ClusterHistory> servers = {};
  api::RetirementReport report = {};
};

/// `sightings` begins with the address that the operator has named. `kept` has the addresses of the
/// servers of `self`. Fails with ErrorCode::conflict.
Result<RetirementPlan> plan_retirement(const ClusterHistory& self, std::vector<std::string> kept,
                                       std::span<const Sighting> sightings);

/// nullopt if the counters of `self` are far enough above those of all these servers.
std::optional<RaiseCounters> lift_above(const ClusterHistory& self,
                                        std::span<const ClusterHistory> retired);

}  // namespace conclave::daemon
