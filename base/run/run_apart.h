#pragma once

/// Runs long work on a separate thread. The work must not use the event loop.

#include <functional>
#include <optional>
#include <thread>
#include <utility>

#include "base/run/condition.h"
#include "base/run/loop.h"

namespace conclave {

/// Returns the result of `work`. The caller resumes on `loop`, which keeps running other tasks
/// meanwhile. If the loop is destroyed first, the loop's destructor waits for the work to finish.
template <class T>
Task<T> run_apart(Loop& loop, std::function<T()> work) {  // NOLINT(*-coroutine-parameters)
  std::optional<T> result;
  bool done = false;
  Condition ended(loop);
  // Declared last, so that the thread is joined before the other locals are destroyed.
  const std::jthread thread([&] {
    result.emplace(work());
    loop.post([&done, &ended] {
      done = true;
      ended.notify_all();
    });
  });
  while (!done) co_await ended.wait_for(std::chrono::minutes(1));
  co_return std::move(*result);
}

}  // namespace conclave
