#pragma once

/// Measures how long commands take, under the metrics that each kind of command names
/// (daemon/core/command/command.h). Main thread writes.

#include <array>
#include <map>
#include <variant>

#include "base/core/duration.h"
#include "base/run/metrics.h"
#include "daemon/core/command/command.h"

namespace conclave::daemon {

class CommandTimes {
 public:
  /// Registers all of them, at 0.
  explicit CommandTimes(Metrics& metrics);
  /// From its acceptance to its outcome.
  void observe(const Command& command, Nanos duration);
  /// In the state machine alone; every server does that.
  void observe_apply(const Command& command, Nanos duration);

 private:
  /// Of one kind of command; nullptr = not measured.
  struct Cells {
    Histogram* decided;
    Histogram* applied;
  };
  std::array<Cells, std::variant_size_v<CommandVariant>> cells_;  ///< By index in the variant.
  std::map<KvVerb, Histogram*> kvs_applied_;
};

}  // namespace conclave::daemon
