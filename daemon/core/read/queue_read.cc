#include "daemon/core/read/queue_read.h"

#include <string>

#include "base/core/utc.h"
#include "daemon/core/tables/meta.h"

namespace conclave::daemon {

namespace {

api::QueueTask shown_task(const QueuedTask& task) {
  return {.task = task.number,
          .state = std::string(task_state_names[static_cast<std::size_t>(task.state)]),
          .order = task.order,
          .since = format_utc(task.since),
          .failures = task.failures,
          .attempts = task.attempts,
          .worker = task.worker};
}

void count_tasks(const ReadRows& rows, api::QueueSummary& summary, const QueueRow& row) {
  summary.queue = row.name;
  summary.ready = row.ready;
  summary.taken = row.taken;
  summary.delayed = row.delayed;
  summary.behind = row.behind;
  summary.dead = row.dead;
  visit_tasks(rows, row.name, TaskState::ready, [&](const QueuedTask& task) {
    summary.oldest = format_utc(task.since);
    return false;
  });
}

}  // namespace

QueueRead read_queue(const ReadRows& rows, std::string_view queue, std::optional<TaskState> state) {
  QueueRead read;
  read.info.queue = queue;
  const auto row = find_queue(rows, queue);
  read.index = not_zero(row ? row->modify_index : read_meta(rows).queues_index);
  if (!row) return read;
  count_tasks(rows, read.info, *row);
  for (std::size_t at = 0; at < task_state_names.size(); ++at) {
    const auto of = static_cast<TaskState>(at);
    if (state && *state != of) continue;
    std::size_t count = 0;
    visit_tasks(rows, queue, of, [&](const QueuedTask& task) {
      read.info.tasks.push_back(shown_task(task));
      return ++count < queue_tasks_shown_max;
    });
  }
  return read;
}

std::uint64_t list_queues(const ReadRows& rows, std::string_view prefix,
                          FunctionRef<void(const api::QueueSummary&)> take) {
  visit_queues(rows, prefix, [&](const QueueRow& row) {
    api::QueueSummary summary;
    count_tasks(rows, summary, row);
    take(summary);
    return true;
  });
  return not_zero(read_meta(rows).queues_index);
}

}  // namespace conclave::daemon
