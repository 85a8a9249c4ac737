#pragma once

/// The state machines of two datacenters: this one in `rows`, and another in `source`.

#include "tests/unit/daemon_state/machine.h"

namespace conclave::daemon {

class TwoStates : public Machine {
 protected:
  TwoStates() {
    run(SetFeatureLevel{supported_feature_level});
    source = rows;
  }

  /// Runs the verbs of Machine on the other datacenter.
  void at_source(FunctionRef<void()> change) {
    std::swap(rows, source);
    change();
    std::swap(rows, source);
  }

  MemoryRows source;
};

}  // namespace conclave::daemon
