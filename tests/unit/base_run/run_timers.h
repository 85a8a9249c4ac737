#pragma once

/// Lets the real timers of a loop fire.

#include "base/run/loop.h"
#include "base/run/sleep.h"

namespace conclave {

/// Runs what is ready, and then every timer that is due within `time`. A slow machine cannot cut
/// this short, because timers fire in order.
inline void run_timers(Loop& loop, Nanos time) {
  loop.run_ready();
  bool is_over = false;
  Timer last(loop.executor(), time);
  last.async_wait([&is_over](boost::system::error_code) { is_over = true; });
  while (!is_over) {
    loop.context().run_one();
    loop.run_ready();
  }
}

}  // namespace conclave
