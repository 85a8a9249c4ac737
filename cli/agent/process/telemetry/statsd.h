#pragma once

/// Sends metrics to statsd and DogStatsD.

#include <string>

#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/options.h"

namespace conclave::cli {

/// Each time that `metrics` has ended an interval, call send(). Main thread.
class StatsdSink {
 public:
  /// `host`: for the names of gauges in plain statsd; "" = none.
  StatsdSink(StatsdOptions options, std::string host);

  /// Resolves the address anew and sends, on another thread. A failure is logged when it changes.
  Task<void> send(Loop* main, const Metrics* metrics);

 private:
  std::string address_;
  StatsdFormat format_;
  std::string failure_;
};

}  // namespace conclave::cli
