#pragma once

/// Removals that were too large for one command and go on in ContinueJob commands.

#include <cstdint>
#include <string>
#include <vector>

#include "api/model/field.h"

namespace conclave::daemon {

enum class RemovalKind : std::uint8_t {
  key_tree = 0,         ///< KV entries below the prefix `name`.
  session_keys = 1,     ///< What the ended session `name` held.
  check_sessions = 2,   ///< Sessions that end with the check `second` of node `name`.
  check = 3,            ///< The check `second` of node `name`, with its sessions.
  service = 4,          ///< The instance `second` on node `name`, with its checks.
  node = 5,             ///< The node `name` with all it has.
  session_queries = 6,  ///< Prepared queries of the ended session `name`.
  session_holds = 7,    ///< Lock holds of the ended session `name`.
  overdue = 8,          ///< What has its deadline at `until_ms` or earlier.
  lock_queue = 9,       ///< Waiters of the lock `name` who may hold it now: they leave the queue.
  dead_tasks = 10,      ///< Dead letters of the queue `name`.
  all_tasks = 11,       ///< Tasks of the queue `name`.
  revived_tasks = 12,   ///< No removal: dead letters of the queue `name` that are tried again.
  historical_values = 13,  ///< Values in the history of the keys below the prefix `name`.
  history_of_key = 14,     ///< The same of the one key `name`.
  ephemeral_nodes = 15,    ///< Nodes of the ended ZooKeeper session `name`.
  node_services = 16,      ///< No removal: raises the indexes of the services on node `name`.
  service_checks = 17,     ///< No removal: checks copy name and tags of the instance `second`.
};

}  // namespace conclave::daemon

template <>
inline constexpr std::uint64_t conclave::api::enum_end<conclave::daemon::RemovalKind> = 18;

namespace conclave::daemon {

/// One thing to remove. It concerns only objects not newer than revision `begun`: what was written
/// while the removal went on stays.
struct Removal {
  /// `begun` of a job from atomic_steps_level on. Later writes wait, so nothing is newer.
  static constexpr std::uint64_t any_revision = UINT64_MAX;

  RemovalKind kind = RemovalKind::key_tree;
  std::string name;
  std::string second;
  std::uint64_t begun = 0;
  std::string cursor;          ///< Row key at which to go on, for the kinds that need one.
  std::string behavior;        ///< session_keys: the session's.
  std::uint64_t until_ms = 0;  ///< session_keys: end of the lock-delay, 0 = none; overdue.
  /// key_tree: the keys that its transaction has used afterwards, in ascending order.
  std::vector<std::string> kept = {};

  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "Kind", &Removal::kind),      field(2, "Name", &Removal::name),
        field(3, "Second", &Removal::second),  field(4, "Begun", &Removal::begun),
        field(5, "Cursor", &Removal::cursor),  field(6, "Behavior", &Removal::behavior),
        field(7, "Until", &Removal::until_ms), field(8, "Kept", &Removal::kept)};
  }
};

/// What one command left over, to be done from the back.
struct JobRow {
  std::uint64_t id = 0;  ///< The revision of the command that began it.
  std::vector<Removal> removals;

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "ID", &JobRow::id),
                           api::field(2, "Removals", &JobRow::removals)};
  }
};

std::string job_key(std::uint64_t id);

}  // namespace conclave::daemon
