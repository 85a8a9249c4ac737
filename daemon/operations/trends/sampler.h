#pragma once

/// Turns the metrics that other components keep into a sample. It never reads the state.

#include <optional>

#include "base/core/duration.h"
#include "base/run/metric_totals.h"
#include "base/run/metrics.h"
#include "daemon/core/replica/replica.h"
#include "daemon/operations/trends/samples.h"

namespace conclave::daemon {

class MetricsSampler {
 public:
  explicit MetricsSampler(const Metrics& metrics) : metrics_(metrics) {}

  /// The figures since the previous call, without their time. The first call only notes the
  /// counters, so that the log's replay at the start does not count as writes.
  std::optional<MetricsSample> take(Nanos boot_now, const LeaderInfo& leader);

 private:
  struct Counters {
    Nanos read_at;
    Totals writes;
    Totals commits;
    Totals elections_won;
  };

  const Metrics& metrics_;
  std::optional<Counters> previous_;
};

}  // namespace conclave::daemon
