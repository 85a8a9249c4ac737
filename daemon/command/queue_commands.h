#pragma once

/// The commands about queues of tasks, which are part of the log's schema like those in command.h.
/// daemon/state/locks/queue.h says what becomes of a task.

#include <cstdint>
#include <string>

#include "api/model/field.h"
#include "daemon/command/feature_level.h"
#include "daemon/command/operation.h"

namespace conclave::daemon {

/// Outcome::fence is the task's number.
struct PutTask {
  static constexpr std::uint32_t record_tag = 27;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level = queues_level;
  bool adds_to_state() const { return true; }

  std::string queue;
  api::Bytes body;
  /// Tasks of one queue with the same order are done one after the other; "" = whenever they can.
  std::string order;
  std::uint64_t delay_ms = 0;   ///< It is not given out earlier.
  std::uint64_t attempts = 10;  ///< After so many that failed it is a dead letter; 0 = never.
  /// After the first attempt that was given back; twice as long after each further one.
  std::uint64_t pause_ms = 1000;

  friend bool operator==(const PutTask&, const PutTask&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "Queue", &PutTask::queue),       field(2, "Body", &PutTask::body),
        field(3, "Order", &PutTask::order),       field(4, "Delay", &PutTask::delay_ms),
        field(5, "Attempts", &PutTask::attempts), field(6, "Pause", &PutTask::pause_ms)};
  }
};

/// Takes the oldest task that is ready. Outcome::fence is its number, and Outcome::revision tells
/// this attempt from all others. Not done: none is ready.
struct TakeTask {
  static constexpr std::uint32_t record_tag = 28;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level = queues_level;
  /// A queue can be worked off when the disk is full.
  bool adds_to_state() const { return false; }

  std::string queue;
  std::uint64_t lease_ms = 0;  ///< Afterwards it comes again, unless the lease is renewed.
  std::string worker;          ///< Who takes it, for those who look.
  /// One of the attempts of a request that waits. They share a request id, under which only a
  /// success is kept. Since release_0_3_level.
  bool is_waiting = false;

  friend bool operator==(const TakeTask&, const TakeTask&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "Queue", &TakeTask::queue), field(2, "Lease", &TakeTask::lease_ms),
        field(3, "Worker", &TakeTask::worker), field(4, "Waiting", &TakeTask::is_waiting)};
  }
};

enum class TaskVerb : std::uint8_t {
  finish = 0,   ///< It is done, or not wanted any more.
  give_back,    ///< The attempt has failed.
  leave,        ///< As if it had never been taken.
  renew,        ///< The lease begins anew.
  revive,       ///< A dead letter is tried again.
  revive_dead,  ///< All dead letters are.
  drop_dead,    ///< All dead letters are removed.
  drop_all,     ///< All tasks are.
};

}  // namespace conclave::daemon

template <>
inline constexpr std::uint64_t conclave::api::enum_end<conclave::daemon::TaskVerb> = 8;

namespace conclave::daemon {

/// Outcome::done is false if somebody else has the task by now, or it is not in the state that the
/// verb is for. Doing the same twice is done, too: the first answer may have been lost.
struct ChangeTask {
  static constexpr std::uint32_t record_tag = 29;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level = queues_level;
  bool adds_to_state() const { return false; }

  TaskVerb verb = TaskVerb::finish;
  std::string queue;
  std::uint64_t task = 0;   ///< Its number; not for the verbs about all.
  std::uint64_t taken = 0;  ///< The attempt; finish: 0 = whoever has it.
  /// renew: another lease; give_back: another pause. 0 = as before, or as the task says.
  std::uint64_t time_ms = 0;

  friend bool operator==(const ChangeTask&, const ChangeTask&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "Verb", &ChangeTask::verb), field(2, "Queue", &ChangeTask::queue),
        field(3, "Task", &ChangeTask::task), field(4, "Taken", &ChangeTask::taken),
        field(5, "Time", &ChangeTask::time_ms)};
  }
};

}  // namespace conclave::daemon
