#pragma once

/// What `conclave top` shows, from plain data. Pure.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/catalog.h"
#include "api/model/operator.h"
#include "base/core/duration.h"
#include "cli/commands/diagnose/history_events.h"
#include "cli/commands/diagnose/metric_readings.h"

namespace conclave::cli {

/// Metrics at two moments; rates are what happened between them.
struct TwoLooks {
  MetricReadings before;
  MetricReadings now;
  Nanos between{};

  /// Of a counter, each second; nullopt: it is not there, or the agent has restarted.
  std::optional<double> rate(std::string_view name) const;
  /// Of a time, in ms: the bound below which this share of what happened lies. nullopt: nothing
  /// did.
  std::optional<double> quantile(const std::string& name, double share) const;
};

struct TopFacts {
  std::string agent;  ///< The node that was asked.
  Nanos now{};        ///< Unix time.
  TwoLooks metrics;
  std::optional<api::AutopilotState> servers;
  std::vector<api::HealthCheck> critical;
  std::vector<HistoryEvent>
      changes;  ///< What was changed between the two looks, in the whole cluster.
};

/// Lines without control characters. A title ends with a colon.
std::vector<std::string> top_lines(const TopFacts& facts);

/// Cut to the size of a terminal, and drawn over what is there without changing any of its modes,
/// so that nothing has to be undone when the program ends.
std::string draw_over(const std::vector<std::string>& lines, std::size_t columns, std::size_t rows);

}  // namespace conclave::cli
