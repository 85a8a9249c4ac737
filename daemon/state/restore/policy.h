#pragma once

/// What each table means to a restore. A table that is missing here fails the build. The column
/// `restore` of daemon/tables/registry.h says how its rows are rewritten.

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "api/model/key_quota.h"
#include "daemon/tables/registry.h"

namespace conclave::daemon {

enum class TableContent : std::uint8_t {
  data,     ///< It goes back to the snapshot's.
  live,     ///< It goes back too, and the agents and the leader correct it at once.
  access,   ///< It goes back, and the report names each object that returns or changes.
  cluster,  ///< It describes this cluster, and never comes from a snapshot.
};

struct TablePolicy {
  TableContent content = {};
  /// A file in Consul's format replaces only the tables of `kv`.
  api::KeyspaceId keyspace = api::KeyspaceId::kv;
};

constexpr TablePolicy policy_of(Table table) {
  using enum Table;
  using api::KeyspaceId;
  // clang-format off
  switch (table) {
    case meta: case time: case autopilot: case ca_root: case history: case versions_summary:
    case history_floor: case mirrors: case kv: case kv_by_session: case tombstones:
    case tombstone_revisions: case lock_delays: case lock_delay_ends: case sessions:
    case sessions_by_node: case sessions_by_check: case queries: case query_names:
    case queries_by_session: case events: case changes: case key_versions: case retained_prefixes:
    case retained_changes: case catalog_versions: case jobs: case requests: case request_order:
    case consul_records: case once_jobs: case queues: case tasks: case task_bodies:
    case tasks_by_state: case tasks_by_order: case deadlines: case finished_tasks:
    case mirrored_instances:
      return {TableContent::data};
    case nodes: case node_ids: case services: case services_by_name: case checks:
    case checks_by_service: case checks_by_name: case checks_by_status: case coordinates:
    case check_definitions: case service_indexes: case node_indexes:
      return {TableContent::live};
    case acl_tokens: case acl_secrets: case acl_token_ends: case acl_policies:
    case acl_policy_names: case acl_roles: case acl_role_names: case acl_auth_methods:
    case acl_binding_rules:
      return {TableContent::access};
    case security: case federation: case backup: case verification: case members: case locks:
    case lock_requests: case requests_by_lock: case requests_by_owner: case holds_by_session:
    case holds_by_end: case connection_leases: case zookeeper_ports: case etcd_urls:
    case grace_periods: case last_restore: case absent_members:
      return {TableContent::cluster};
    case etcd_summary: case etcd_pending: case etcd_leases: case etcd_leased_keys: case etcd_keys:
    case etcd_deleted: case etcd_versions: case etcd_compare_scans: case etcd_reservation:
    case etcd_log:
      return {TableContent::data, KeyspaceId::etcd};
    case etcd_auth: case etcd_users: case etcd_roles:
      return {TableContent::access, KeyspaceId::etcd};
    case zookeeper_summary: case zookeeper_sessions: case znode_owners: case znodes:
    case znode_data:
      return {TableContent::data, KeyspaceId::zookeeper};
    case zookeeper_ids:
      return {TableContent::access, KeyspaceId::zookeeper};
  }
  // clang-format on
  return {};  // A table of a later version, which Restamping refuses.
}

static_assert(std::ranges::none_of(tables, [](const TableInfo& info) {
  return policy_of(info.table).content == TableContent::cluster &&
         (info.restore == AtRestore::stamped || info.restore == AtRestore::kept);
}));

/// Whether the table may have rows of the etcd keyspace or of the ZooKeeper tree.
constexpr bool reaches_beyond_consul(Table table) {
  return policy_of(table).keyspace != api::KeyspaceId::kv || table == Table::deadlines ||
         table == Table::jobs;
}
/// Whether the row belongs to one of these two, and so stays when a file of Consul is restored.
bool is_beyond_consul(std::string_view key, std::string_view row);

}  // namespace conclave::daemon
