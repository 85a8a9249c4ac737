#pragma once

/// Runs a loop on a thread of its own.

#include <thread>

#include "base/run/loop.h"

namespace conclave {

/// Starts a thread that runs the loop; the caller joins it after stop(). Returns only once the loop
/// runs, so that from then on is_here() is true on that thread alone. If it returned earlier, other
/// threads could take the loop for one that is not running yet and touch its objects.
std::thread run_on_own_thread(Loop& loop);

/// Destroys the handlers and suspended tasks of a loop that has ended. A task that another loop
/// awaits refers to that loop, so it must be destroyed while that loop exists.
void discard_work(Loop& loop);

}  // namespace conclave
