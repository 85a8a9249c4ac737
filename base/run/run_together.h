#pragma once

/// Runs several tasks at the same time on one loop.

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "base/run/condition.h"
#include "base/run/loop.h"

namespace conclave {

/// The state that run_together() shares with its tasks; lives in its coroutine frame.
template <class T>
struct Together {
  explicit Together(Loop& loop, std::size_t tasks) : results(tasks), left(tasks), ended(loop) {}

  static Task<void> run(Together* self, std::size_t place, Task<T> task) {
    self->results[place].emplace(co_await std::move(task));
    if (--self->left == 0) self->ended.notify_all();
  }

  std::vector<std::optional<T>> results;
  std::size_t left;
  Condition ended;
};

/// Returns the tasks' results in order. It waits for the slowest task, so each needs its own
/// deadline. `loop` is the caller's.
template <class T>
Task<std::vector<T>> run_together(Loop* loop, const char* name, std::vector<Task<T>> tasks) {
  Together<T> all(*loop, tasks.size());
  for (std::size_t place = 0; place < tasks.size(); ++place) {
    loop->spawn(name, Together<T>::run(&all, place, std::move(tasks[place])));
  }
  while (all.left > 0) co_await all.ended.wait_for(std::chrono::minutes(1));
  std::vector<T> results;
  results.reserve(all.results.size());
  for (std::optional<T>& one : all.results) results.push_back(std::move(*one));
  co_return results;
}

}  // namespace conclave
