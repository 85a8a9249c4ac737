#pragma once

/// Reads of task queues.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "api/model/queue.h"
#include "daemon/core/store/rows.h"
#include "daemon/core/tables/queues.h"

namespace conclave::daemon {

/// Maximum number of tasks shown per state. The counts include all of them.
inline constexpr std::size_t queue_tasks_shown_max = 100;

/// Indexed by TaskState.
inline constexpr std::array<std::string_view, 5> task_state_names = {"ready", "taken", "delayed",
                                                                     "behind", "dead"};
static_assert(task_state_names.size() == api::enum_end<TaskState>);

struct QueueRead {
  api::QueueInfo info;
  std::uint64_t index = 0;  ///< The queue's index, or the table's if the queue is empty.
};

/// Reads a queue, even one never used. Lists the tasks in `state`; nullopt = all states.
QueueRead read_queue(const ReadRows& rows, std::string_view queue, std::optional<TaskState> state);

/// Lists, by name, the non-empty queues below `prefix`. Returns the index of the whole queue table,
/// because an empty queue leaves no row behind.
std::uint64_t list_queues(const ReadRows& rows, std::string_view prefix,
                          FunctionRef<void(const api::QueueSummary&)> take);

}  // namespace conclave::daemon
