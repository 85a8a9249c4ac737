#pragma once

/// What can be set about belonging to a cluster, and what membership asks of those around it.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/acl/rules.h"
#include "api/model/autopilot.h"
#include "base/core/result.h"
#include "base/net/hello.h"
#include "base/run/seal.h"
#include "daemon/cluster/members/history/note.h"
#include "daemon/cluster/members/history/rule.h"
#include "daemon/cluster/members/node_leases.h"
#include "daemon/cluster/members/reconcile.h"
#include "daemon/cluster/members/records.h"
#include "daemon/cluster/members/server_lookup.h"
#include "daemon/core/store/rows.h"
#include "raft/core/types.h"

namespace conclave::daemon {

/// Access control, as far as the leader sees to it (acl_reconciler.h).
struct AclReconcilerOptions {
  bool enabled = false;
  std::string initial_management;  ///< Secret of a token that may do everything; "" = none.
  std::shared_ptr<Seal> seal;      ///< Of every server, because a leader shares its keys.
};

struct MembershipOptions {
  /// This node. With a log: its incarnation, cluster id and recovery epoch are the log's; without
  /// one they are empty.
  NodeInfo card;
  std::string promise_path;             ///< "<data_dir>/raft/bootstrap".
  std::string left_path;                ///< "<data_dir>/raft/left": left and not come back.
  std::string copy_path;                ///< "<data_dir>/raft/copy": cluster_join.cc.
  std::string raft_directory;           ///< "<data_dir>/raft": history/note.h.
  raft::Configuration recorded;         ///< What the log says at the start; empty without one.
  std::vector<std::string> start_join;  ///< As written; tried once.
  std::vector<std::string> retry_join;  ///< Tried until one answers.
  ServerLookup look_up;  ///< Adds to retry_join, whenever the cluster is not reached.
  Nanos retry_interval{std::chrono::seconds(30)};
  std::int64_t retry_max = 0;  ///< 0 = no end.
  bool rejoin_after_leave = false;
  bool allows_split_brain = false;  ///< Overrides history/rule.h.
  bool has_backups = false;         ///< The configuration names a destination.
  /// As configured, even while `card` hides it: 1 with `bootstrap`, 0 if it is not set.
  std::uint64_t bootstrap_expect = 0;
  /// This server has discarded damaged data and returns to its cluster, so it bootstraps none.
  bool is_rejoining = false;
  /// -dev with a join list: this server bootstraps alone if it finds no cluster to join.
  bool bootstraps_if_first = false;
  bool is_dev = false;             ///< The data directory ends with the process (dev_cluster.h).
  api::AutopilotConfig autopilot;  ///< Of a new cluster.
  LeaseOptions leases;
  UpkeepOptions upkeep;
  AclReconcilerOptions access;
  std::string domain = "consul";  ///< Of DNS, and of the names in certificates.
  /// `auto_encrypt.allow_tls`: agents get certificates without a join token, also in an open
  /// cluster.
  bool certifies_agents = false;
};

/// A log to be made.
struct NewLog {
  UuidBytes cluster_id{};
  raft::Incarnation incarnation{};
  std::uint64_t recovery_epoch = 0;
  /// Its first entry (raft::first_entry()); nullopt: empty, a leader sends everything.
  std::optional<raft::Configuration> first;
};

struct MembershipCallbacks {
  /// With a log: raft may start. From within Membership::start(), or later if it first has to be
  /// found out that no other process runs as this server.
  std::function<void()> take_part;
  /// A server of this cluster says that it is at this address. After take_part().
  std::function<void(const std::string& id, const std::string& rpc_address)> met;
  /// Makes the log, durably, and starts raft with it. On main; an error is final.
  std::function<Result<void>(const NewLog& log)> initialise;
  /// The number of the decision about the cluster's security that is in force
  /// (NodeSecurity::number). Several times a second.
  std::function<void(std::uint64_t number)> security_news;
  /// An error unless the token with that secret grants this; `name` as in api::Grant. Empty: there
  /// is no access control.
  std::function<Result<void>(const ReadRows& rows, const std::string& secret,
                             api::Resource resource, const std::string& name)>
      check_writing;
  /// The process is to end with exit code 1: it was told to join and could not. The sentence is for
  /// standard error.
  std::function<void(const std::string& sentence)> give_up;
  /// Opens an RPC connection, closes it again, and returns the answer to this server's hello.
  std::function<Task<Result<HelloAnswer>>(std::string address)> send_hello = nullptr;
  /// probe_kernel() of base/net/connect.h. Without it, only leases find dead hosts.
  std::function<Task<Result<bool>>(std::string address, Nanos time)> probe_host = nullptr;
  /// HistoryGuard needs the rest. All are set, or none.
  std::function<Task<std::vector<Sighting>>(std::vector<std::string> addresses)> look_at = nullptr;
  std::function<Task<std::vector<Sighting>>(HistoryNote note)> look_in_backups = nullptr;
  std::function<Task<Result<HistoryEvidence>>(std::string address, RetireRequest request)>
      send_retirement = nullptr;
  /// nullopt while the log is being searched.
  std::function<std::optional<LastWrite>()> last_write = nullptr;
  /// From now on this server acknowledges no write, to a client or to a leader.
  std::function<void()> stop_replication = nullptr;
};

}  // namespace conclave::daemon
