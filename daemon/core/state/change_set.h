#pragma once

/// What apply changed, for those who wait: exactly the topics that changed, so that no query is
/// woken in vain.

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "daemon/core/state/zookeeper/effect.h"

namespace conclave::daemon {

enum class TopicKind : std::uint8_t {
  key,          ///< One KV key; prefix waiters are woken by the keys below their prefix.
  sessions,     ///< The session table; name is empty.
  nodes,        ///< The node table.
  node,         ///< One node, its services and checks; name is the lower-case node name.
  services,     ///< Any service instance.
  service,      ///< One service's instances, their checks and nodes; name is the lower-case service
                ///< name.
  checks,       ///< The check table.
  members,      ///< The member table.
  restore,      ///< Everything: a snapshot was put in place.
  events,       ///< User events.
  queries,      ///< The table of prepared queries.
  coordinates,  ///< Network coordinates.
  acl,          ///< Anything of access control: tokens may grant something else now.
  lock,         ///< A lock with a queue: who holds it, who waits; name is the lock's.
  lock_request,  ///< One lock request; name is its fence.
  locks,         ///< Any of them.
  queue,         ///< The tasks of a queue; name is the queue's.
  queues,        ///< Any queue.
};

struct Topic {
  TopicKind kind = TopicKind::key;
  std::string name;
  friend auto operator<=>(const Topic&, const Topic&) = default;
};

/// Collected over the commands of one apply batch and published once, after the batch's commit.
struct ChangeSet {
  std::uint64_t revision = 0;       ///< After the last command; 0 = nothing changed.
  std::uint64_t feature_level = 0;  ///< Of the state then.
  std::vector<Topic> topics;        ///< In the order touched; may repeat.
  /// Sessions that began (id and TTL) and ended in this batch, for daemon/core/expiry.
  struct SessionBegan {
    std::string id;
    std::string ttl;
  };
  std::vector<SessionBegan> sessions_began;
  std::vector<std::string> sessions_ended;
  /// Checks whose row or definition has changed or is gone, for daemon/services/agentless.
  struct Check {
    std::string node;
    std::string id;
    bool is_renewed = false;  ///< It was registered, so its TTL begins again.
  };
  std::vector<Check> checks;
  std::vector<std::string> nodes;  ///< Those that were written, or became or ceased to be members.
  /// A snapshot took the place of the state.
  bool is_restore() const { return !topics.empty() && topics.front().kind == TopicKind::restore; }
  bool removed_keys = false;       ///< There are new tombstones to be reaped one day.
  bool armed_lock_delays = false;  ///< There are new lock-delays to be reaped one day.
  /// The earliest deadline, in cluster time, that was set in this batch; 0 = none.
  std::uint64_t deadline_ms = 0;

  bool changed_federation = false;
  bool changed_etcd = false;  ///< Anything in the etcd keyspace. It has no topics.
  bool finished_etcd_import = false;
  /// Leases of the etcd keyspace whose time began anew or that ended, in that order.
  struct EtcdLease {
    std::int64_t id;
    std::uint64_t remaining_ms;  ///< 0 = it has ended.
  };
  std::vector<EtcdLease> etcd_leases;

  std::vector<zookeeper::Effect> zookeeper;  ///< In order. The ZooKeeper tree has no topics.

  /// No removal is unfinished, so the next command of the batch need not look for one.
  bool is_settled = false;

  /// Adds the changes of a later command.
  void append(ChangeSet&& later);
};

}  // namespace conclave::daemon
