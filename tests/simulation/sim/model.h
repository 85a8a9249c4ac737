#pragma once

/// A second, simple implementation of keys, locks and sessions as Consul defines them, without
/// rows, tables or encodings. The answers of the real state machine are compared with it.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "daemon/core/command/command.h"
#include "tests/simulation/sim/keyspace/model.h"
#include "tests/simulation/sim/queues.h"
#include "tests/simulation/sim/tasks.h"
#include "tests/simulation/sim/zookeeper/model.h"

namespace conclave::sim {

struct ModelEntry {
  std::string value;
  std::uint64_t flags = 0;
  std::string session;
  std::uint64_t create_index = 0;
  std::uint64_t modify_index = 0;
  std::uint64_t lock_index = 0;
  std::uint64_t fence = 0;
  friend bool operator==(const ModelEntry&, const ModelEntry&) = default;
};

struct ModelSession {
  std::string ttl;
  std::uint64_t lock_delay_ms = 0;
  bool deletes = false;
};

/// The expected answer to a command.
struct Verdict {
  bool done = false;
  bool refused = false;  ///< With an error text.
  std::uint64_t revision = 0;
  std::uint64_t fence = 0;
  std::string sum;        ///< Of an addition.
  bool repeated = false;  ///< Its request id was known, so nothing was done.
  std::optional<daemon::etcd::ModelAnswer> etcd = {};
  std::optional<TreeAnswer> tree = {};
};

class Model {
 public:
  Verdict apply(const daemon::Command& command, std::uint64_t cluster_ms);

  std::uint64_t revision() const { return revision_; }
  /// The newest change of any key.
  std::uint64_t kv_index() const { return kv_index_; }
  const std::map<std::string, ModelEntry>& keys() const { return keys_; }
  const std::map<std::string, ModelSession>& sessions() const { return sessions_; }
  const ModelQueues& queues() const { return queues_; }
  const ModelTasks& tasks() const { return tasks_; }
  const daemon::etcd::KeyspaceModel& keyspace() const { return keyspace_; }
  const TreeModel& tree() const { return tree_; }
  /// Keys that the last command changed or removed.
  const std::set<std::string>& touched() const { return touched_; }

 private:
  enum class Result : std::uint8_t { done, undone, refused };

  Verdict note(daemon::etcd::ModelAnswer answer);
  Verdict note(TreeAnswer answer);
  Result carry_out(const daemon::CommandBody& body);
  Result carry_out(const daemon::KvOp& op);
  Result carry_out(const daemon::Txn& txn);
  Result carry_out(const daemon::SessionCreate& create);
  Result carry_out(const daemon::SessionEnd& end);
  Result lock(const daemon::KvOp& op, ModelEntry* entry);
  Result note(const ModelQueues::Answer& answer);
  void store(const daemon::KvOp& op, ModelEntry* entry, const std::string& session);
  void remove(const std::string& key);
  Result add(const daemon::KvOp& op, ModelEntry* entry);
  Result touch(const daemon::KvOp& op);
  /// Keys whose time is over; false: there was none.
  bool end_keys();

  std::uint64_t now_ms_ = 0;
  std::uint64_t revision_ = 1;
  std::uint64_t kv_index_ = 0;
  bool changed_ = false;
  std::map<std::string, ModelEntry> keys_;
  /// Of keys that end by themselves.
  struct KeyTime {
    std::uint64_t ttl_ms = 0;
    std::uint64_t end_ms = 0;
  };
  std::map<std::string, KeyTime> times_;
  std::map<std::string, ModelSession> sessions_;
  std::map<std::string, std::uint64_t> delayed_until_ms_;
  std::set<std::string> nodes_;
  std::map<std::string, Verdict> answered_;  ///< By request id.
  std::set<std::string> touched_;
  ModelQueues queues_;
  ModelTasks tasks_;
  daemon::etcd::KeyspaceModel keyspace_;
  TreeModel tree_;
  std::uint64_t queued_fence_ = 0;  ///< What the last command was answered.
};

}  // namespace conclave::sim
