#pragma once

/// The tables of queues of tasks. daemon/state/locks/queue.h says how a task goes from state to
/// state.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/model/field.h"
#include "base/core/duration.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

enum class TaskState : std::uint8_t {
  ready = 0,  ///< Whoever comes next gets it.
  taken,      ///< Until its lease ends.
  delayed,    ///< Until its time comes.
  behind,     ///< Another one of its order is before it.
  dead,       ///< A dead letter: all its attempts have failed.
};

}  // namespace conclave::daemon

template <>
inline constexpr std::uint64_t conclave::api::enum_end<conclave::daemon::TaskState> = 5;

namespace conclave::daemon {

/// A queue that has tasks, and how many in each state. An empty one has no row.
struct QueueRow {
  std::string name;
  std::uint64_t ready = 0;
  std::uint64_t taken = 0;
  std::uint64_t delayed = 0;
  std::uint64_t behind = 0;
  std::uint64_t dead = 0;
  std::uint64_t modify_index = 0;

  std::uint64_t& in(TaskState state);
  std::uint64_t tasks() const { return ready + taken + delayed + behind + dead; }

  friend bool operator==(const QueueRow&, const QueueRow&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(1, "Name", &QueueRow::name),
                           field(2, "Ready", &QueueRow::ready),
                           field(3, "Taken", &QueueRow::taken),
                           field(4, "Delayed", &QueueRow::delayed),
                           field(5, "Behind", &QueueRow::behind),
                           field(6, "Dead", &QueueRow::dead),
                           field(7, "ModifyIndex", &QueueRow::modify_index)};
  }
};

/// A task without its body, which is written once and would make every step of its life as
/// expensive as itself.
struct QueuedTask {
  std::uint64_t number = 0;  ///< The revision at which it was put.
  std::string queue;
  std::string order;  ///< As in PutTask, here and below.
  std::uint64_t attempts = 0;
  std::uint64_t pause_ms = 0;
  Nanos since{};  ///< Unix time at which it was put.
  TaskState state = TaskState::ready;
  /// Cluster time. taken: when the lease ends; delayed: when it is ready; behind: before which it
  /// is not ready, 0 = none.
  std::uint64_t until_ms = 0;
  std::uint64_t taken = 0;  ///< The revision at which it was taken last; 0 = never.
  std::uint64_t lease_ms = 0;
  std::string worker;
  std::uint64_t failures = 0;

  bool has_deadline() const { return state == TaskState::taken || state == TaskState::delayed; }

  friend bool operator==(const QueuedTask&, const QueuedTask&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "Number", &QueuedTask::number),  field(2, "Queue", &QueuedTask::queue),
        field(3, "Order", &QueuedTask::order),    field(4, "Attempts", &QueuedTask::attempts),
        field(5, "Pause", &QueuedTask::pause_ms), field(6, "Since", &QueuedTask::since),
        field(7, "State", &QueuedTask::state),    field(8, "Until", &QueuedTask::until_ms),
        field(9, "Taken", &QueuedTask::taken),    field(10, "Lease", &QueuedTask::lease_ms),
        field(11, "Worker", &QueuedTask::worker), field(12, "Failures", &QueuedTask::failures)};
  }
};

struct TaskBody {
  std::string data;
  static constexpr auto fields() { return api::FieldTable{api::field(1, "Data", &TaskBody::data)}; }
};

/// Which attempt finished a task that had others before, so that their workers can be told.
struct FinishedTask {
  std::uint64_t attempt = 0;
  std::uint64_t at_ms = 0;  ///< Cluster time.
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Attempt", &FinishedTask::attempt),
                           api::field(2, "At", &FinishedTask::at_ms)};
  }
};

/// What an index row holds.
struct TaskRef {
  std::uint64_t number = 0;
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Number", &TaskRef::number)};
  }
};

std::string queue_key(std::string_view queue);
std::string task_key(std::uint64_t number);
std::string finished_task_key(std::uint64_t number);
std::string task_body_key(std::uint64_t number);
std::string task_by_state_key(std::string_view queue, TaskState state, std::uint64_t number);
std::string task_by_order_key(std::string_view queue, std::string_view order, std::uint64_t number);

std::optional<QueueRow> find_queue(const ReadRows& rows, std::string_view queue);
std::optional<QueuedTask> find_task(const ReadRows& rows, std::uint64_t number);
/// "" if there is none.
std::string read_task_body(const ReadRows& rows, std::uint64_t number);
/// The oldest in that state.
std::optional<TaskRef> first_task(const ReadRows& rows, std::string_view queue, TaskState state);
/// The oldest of that order which is not dead.
std::optional<TaskRef> first_of_order(const ReadRows& rows, std::string_view queue,
                                      std::string_view order);

/// All queues whose names begin with `prefix`, except that very long names are in another order.
void visit_queues(const ReadRows& rows, std::string_view prefix,
                  FunctionRef<bool(const QueueRow&)> visit);
/// Those in that state, the oldest first.
void visit_tasks(const ReadRows& rows, std::string_view queue, TaskState state,
                 FunctionRef<bool(const QueuedTask&)> visit);

}  // namespace conclave::daemon
