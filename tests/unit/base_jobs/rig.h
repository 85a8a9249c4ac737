#pragma once

#include <chrono>

#include "base/jobs/runner.h"

namespace conclave {

/// A runner whose clock the test advances.
struct JobRig : Clock {
  Nanos boot_now() const override { return now; }
  Nanos wall_now() const override { return now + std::chrono::seconds(1000); }

  /// Advances in steps of 100 ms, and runs what is due before and after each.
  void pass(Nanos time) {
    loop.run_ready();
    for (const Nanos end = now + time; now < end;) {
      now += std::chrono::milliseconds(100);
      jobs.run_due();
      loop.run_ready();
    }
  }

  Nanos now{};
  Metrics metrics;
  Loop loop{"jobs"};
  JobRunner jobs{loop, *this, metrics, JobRunner::Timing::manual};
};

}  // namespace conclave
