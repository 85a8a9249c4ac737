#pragma once

/// A clock that moves only when the test moves it.

#include <chrono>

#include "base/run/clock.h"

namespace conclave {

struct SetClock final : Clock {
  Nanos boot_now() const override { return now; }
  Nanos wall_now() const override { return now; }
  Nanos now = std::chrono::hours(1);
};

}  // namespace conclave
