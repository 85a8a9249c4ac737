#pragma once

/// Who may join: the leader's decisions. Pure. They keep two processes from acting under one id,
/// and two clusters from mixing. quorum_guard.h says who may leave.

#include <optional>
#include <string>
#include <vector>

#include "api/model/member.h"
#include "api/rpc/rpc.h"
#include "base/core/result.h"
#include "daemon/cluster/members/records.h"
#include "raft/core/types.h"

namespace conclave::daemon {

struct ClusterFacts {
  api::Bytes cluster_id;
  std::uint64_t recovery_epoch = 0;
  std::string datacenter;
  raft::Configuration configuration;  ///< In force; not joint.
  std::vector<api::Member> members;
  // What the leader has found out by asking (LeaderDuties::look_around()).
  /// The newcomer answers at the address that it calls its own, so nobody else does any more.
  bool is_where_it_says = false;
  /// Where another process answers under the newcomer's id; "" = nowhere.
  std::string twin;
};

/// Whether the record has something against it that only those concerned can clear up: its id at
/// another address, or somebody else who lives under its name or at its address.
bool is_contested(const NodeInfo& card, const ClusterFacts& cluster);
/// Where the node of that id is on record, if that is not where the newcomer is; else "".
std::string former_address(const NodeInfo& card, const ClusterFacts& cluster);

/// What is to be done before the member table shows the node alive; in this order.
struct JoinDecision {
  std::vector<std::string> remove;  ///< Ids of servers that leave the configuration.
  bool add = false;                 ///< As a learner.
  bool readdress = false;
  /// Who had its name counts as alive and is gone; the catalog keeps the name for it until it is
  /// told.
  bool replaces = false;
  std::vector<std::string> forget;  ///< Names under which the member table has this id besides.

  friend bool operator==(const JoinDecision&, const JoinDecision&) = default;
};

/// New server: added. Known id and incarnation: nothing, or its new address. Known id, another
/// incarnation (a wiped disk): the old one goes, then it is added. Neither while another process
/// answers under that id where it is on record. Another id under a known name or address: takes the
/// place of one that failed or left, or whose address is its own now; refused while that one lives.
/// One that was removed: added again if it wants in. Clients: the member table only. Errors are
/// sentences for both sides' logs.
Result<JoinDecision> judge_join(const JoinRequest& request, const ClusterFacts& cluster);

/// That a caller may speak for that node: a certified one does for itself only, unless it is a
/// server, which passes on what others say.
Result<void> check_speaker(const api::RpcPeer& peer, const std::string& id,
                           const std::string& name);

/// That two nodes belong together: datacenter, cluster, recovery epoch. Either may have no cluster
/// yet. `self` speaks.
Result<void> check_same_cluster(const NodeInfo& self, const NodeInfo& other);

/// For the log of `self`, when another node has its name; nullopt: it has not.
std::optional<std::string> name_conflict(const NodeInfo& self, const NodeInfo& other);

}  // namespace conclave::daemon
