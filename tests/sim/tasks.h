#pragma once

/// A second, simple implementation of queues of tasks (daemon/state/locks/queue.h): all tasks in
/// the order in which they were put, gone through from the front.

#include <cstdint>
#include <string>
#include <vector>

#include "daemon/command/command.h"
#include "daemon/store/rows.h"
#include "tests/sim/queues.h"

namespace conclave::sim {

struct ModelTask {
  std::uint64_t number = 0;
  std::string queue;
  std::string order;
  std::uint64_t attempts = 0;
  std::uint64_t pause_ms = 0;
  std::uint64_t not_before_ms = 0;
  std::uint64_t failures = 0;
  std::uint64_t taken = 0;  ///< The last attempt.
  std::uint64_t lease_ms = 0;
  std::uint64_t lease_end_ms = 0;
  bool is_first = false;  ///< Of its order.
  bool is_due = false;    ///< Its time has come, and somebody has noticed.
  bool is_taken = false;
  bool is_dead = false;
};

class ModelTasks {
 public:
  using Answer = ModelQueues::Answer;

  /// `revision`: of this command if it changes anything.
  Answer put(const daemon::PutTask& command, std::uint64_t revision, std::uint64_t now_ms);
  Answer take(const daemon::TakeTask& command, std::uint64_t revision, std::uint64_t now_ms);
  Answer change(const daemon::ChangeTask& command, std::uint64_t revision, std::uint64_t now_ms);
  /// True if anything ended or began.
  bool expire(std::uint64_t now_ms);

  const std::vector<ModelTask>& tasks() const { return tasks_; }
  /// Nobody has a task, and none waits for its time.
  bool are_at_rest() const;

 private:
  /// Whoever is first of his order now may go.
  void settle(std::uint64_t now_ms);

  std::vector<ModelTask> tasks_;  ///< By number.
};

/// 27: a server's rows have exactly these tasks, and no others.
void compare(const ModelTasks& model, const daemon::ReadRows& rows);

}  // namespace conclave::sim
