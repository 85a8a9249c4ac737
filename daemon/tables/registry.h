#pragma once

/// The registry of all state tables, one line each. All per-table behaviour is read from here, so a
/// new table needs one new line and cannot be missed in another list. The key layouts are in
/// docs/internals/formats.md 4.3.

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string_view>

namespace conclave::daemon {

// clang-format off

/// The columns:
///   tag      the first byte of every row key; never reused
///   name     of the enumerator
///   type     what `conclave snapshot inspect` counts its rows as: Consul's name for such a record,
///            if there is one; "" = the next byte of the key is the type in Consul's snapshots
///   count    how many rows there are: found by a scan, or known without one
///   restore  what a restore does with the snapshot's rows: stamp them with the new revision, keep
///            them, or drop them; `present` keeps the current state's rows instead, because they
///            describe this cluster. daemon/state/restore/policy.h has the rest of the choice
///   row      the struct that each row encodes
#define CONCLAVE_TABLES(TABLE)                                                                    \
  /*    tag  name                 type                     count  restore  row */                 \
  TABLE(0x01, meta,                "Meta",                  scan,  stamped, Meta)                 \
  TABLE(0x02, time,                "Meta",                  scan,  stamped, TimeRow)              \
  TABLE(0x03, autopilot,           "Autopilot",             scan,  stamped, api::AutopilotConfig) \
  TABLE(0x04, ca_root,             "ConnectCA",             scan,  stamped, api::CaRoot)          \
  TABLE(0x05, security,            "ClusterSecurity",       scan,  present, api::ClusterSecurity) \
  TABLE(0x06, history,             "History",               scan,  stamped, api::HistoryConfig)   \
  TABLE(0x07, versions_summary,    "History",               scan,  dropped, VersionsSummary)      \
  TABLE(0x08, history_floor,       "History",               scan,  dropped, HistoryFloor)         \
  TABLE(0x09, etcd_summary,        "EtcdState",             scan,  stamped, etcd::Summary)        \
  TABLE(0x0A, etcd_auth,           "EtcdState",             scan,  kept,    etcd::AuthState)      \
  TABLE(0x0B, federation,          "Federation",            scan,  present, api::Federation)      \
  TABLE(0x0C, mirrors,             "Mirror",                scan,  kept,    api::Mirrors)         \
  TABLE(0x0D, zookeeper_summary,   "ZooKeeperState",   scan,  stamped, zookeeper::TreeSummary)  \
  TABLE(0x0E, backup,              "Backup",                scan,  present, api::BackupState)     \
  TABLE(0x0F, verification,        "Verification",       scan,  present, api::VerificationState)  \
  TABLE(0x10, kv,                  "KVS",                   known, stamped, KvView)               \
  TABLE(0x11, kv_by_session,       "Index",                 scan,  kept,    KeyRow)               \
  TABLE(0x12, tombstones,          "Tombstone",             scan,  dropped, Tombstone)            \
  TABLE(0x13, tombstone_revisions, "Index",                 scan,  dropped, KeyRow)               \
  TABLE(0x14, lock_delays,         "LockDelay",             scan,  kept,    LockDelay)            \
  TABLE(0x15, lock_delay_ends,     "Index",                 scan,  kept,    KeyRow)               \
  TABLE(0x20, sessions,            "Session",               scan,  stamped, api::Session)         \
  TABLE(0x21, sessions_by_node,    "Index",                 scan,  kept,    SessionRef)           \
  TABLE(0x22, sessions_by_check,   "Index",                 scan,  kept,    SessionRef)           \
  TABLE(0x23, queries,             "PreparedQuery",         scan,  stamped, api::PreparedQuery)   \
  TABLE(0x24, query_names,         "Index",                 scan,  kept,    QueryRef)             \
  TABLE(0x25, queries_by_session,  "Index",                 scan,  kept,    QueryRef)             \
  TABLE(0x30, nodes,               "Node",                  scan,  stamped, api::Node)            \
  TABLE(0x31, node_ids,            "Index",                 scan,  kept,    NodeRef)              \
  TABLE(0x32, services,            "Service",               scan,  stamped, api::NodeService)     \
  TABLE(0x33, services_by_name,    "Index",                 scan,  kept,    ServiceRef)           \
  TABLE(0x34, checks,              "Check",                 scan,  stamped, api::HealthCheck)     \
  TABLE(0x35, checks_by_service,   "Index",                 scan,  kept,    CheckRef)             \
  TABLE(0x36, checks_by_name,      "Index",                 scan,  kept,    CheckRef)             \
  TABLE(0x37, checks_by_status,    "Index",                 scan,  kept,    CheckRef)             \
  TABLE(0x38, coordinates,         "CoordinateBatchUpdate", scan,  stamped, api::NodeCoordinate)  \
  TABLE(0x39, check_definitions,   "CheckDefinition",       scan,  kept,    api::CheckDefinition) \
  TABLE(0x40, members,             "Member",                scan,  present, api::Member)          \
  TABLE(0x41, events,              "UserEvent",             scan,  kept,    api::UserEvent)       \
  TABLE(0x50, service_indexes,     "Index",                 scan,  stamped, IndexRow)             \
  TABLE(0x51, node_indexes,        "Index",                 scan,  stamped, IndexRow)             \
  TABLE(0x60, changes,             "Change",                known, dropped, ChangeRow)            \
  TABLE(0x61, key_versions,        "Index",                 scan,  dropped, KeyVersionRow)        \
  TABLE(0x62, retained_prefixes,   "History",               scan,  dropped, RetainedPrefix)       \
  TABLE(0x63, retained_changes,    "Change",                known, dropped, ChangeRow)            \
  TABLE(0x64, catalog_versions,    "Index",                 known, dropped, CatalogVersion)       \
  TABLE(0x70, jobs,                "Job",                   scan,  stamped, JobRow)               \
  TABLE(0x71, requests,            "Request",               known, kept,    RequestRow)           \
  TABLE(0x72, request_order,       "Index",                 known, kept,    RequestOrderRow)      \
  TABLE(0x80, consul_records,      "",                      scan,  kept,    ConsulRecordRow)      \
  TABLE(0x90, acl_tokens,          "ACLToken",              scan,  stamped, api::AclToken)        \
  TABLE(0x91, acl_secrets,         "Index",                 scan,  kept,    AclTokenRef)          \
  TABLE(0x92, acl_token_ends,      "Index",                 scan,  kept,    AclTokenRef)          \
  TABLE(0x93, acl_policies,        "ACLPolicy",             scan,  stamped, api::AclPolicy)       \
  TABLE(0x94, acl_policy_names,    "Index",                 scan,  kept,    AclNameRef)           \
  TABLE(0x95, acl_roles,           "ACLRole",               scan,  stamped, api::AclRole)         \
  TABLE(0x96, acl_role_names,      "Index",                 scan,  kept,    AclNameRef)           \
  TABLE(0x97, acl_auth_methods,    "ACLAuthMethod",         scan,  stamped, api::AclAuthMethod)   \
  TABLE(0x98, acl_binding_rules,   "ACLBindingRule",        scan,  stamped, api::AclBindingRule)  \
  TABLE(0xA0, locks,               "Lock",                  scan,  dropped, LockRow)              \
  TABLE(0xA1, lock_requests,       "LockClaim",             scan,  dropped, LockRequest)          \
  TABLE(0xA2, requests_by_lock,    "Index",                 scan,  dropped, LockRequestRef)       \
  TABLE(0xA3, requests_by_owner,   "Index",                 scan,  dropped, LockRequestRef)       \
  TABLE(0xA4, holds_by_session,    "Index",                 scan,  dropped, HoldRef)              \
  TABLE(0xA5, holds_by_end,        "Index",                 scan,  dropped, HoldRef)              \
  TABLE(0xA6, connection_leases,   "LockCarrier",           scan,  dropped, ConnectionLeaseRow)   \
  TABLE(0xA7, once_jobs,           "OnceJob",               scan,  kept,    OnceRow)              \
  TABLE(0xB0, queues,              "Queue",                 scan,  stamped, QueueRow)             \
  TABLE(0xB1, tasks,               "Task",                  scan,  kept,    QueuedTask)           \
  TABLE(0xB2, task_bodies,         "TaskBody",              scan,  kept,    TaskBody)             \
  TABLE(0xB3, tasks_by_state,      "Index",                 scan,  kept,    TaskRef)              \
  TABLE(0xB4, tasks_by_order,      "Index",                 scan,  kept,    TaskRef)              \
  TABLE(0xB5, deadlines,           "Index",                 scan,  kept,    Deadline)             \
  TABLE(0xB6, finished_tasks,      "Index",                 scan,  kept,    FinishedTask)         \
  TABLE(0xC0, mirrored_instances,  "MirroredService",       scan,  kept,    api::MirroredInstance)\
  TABLE(0xD0, zookeeper_ports,     "ZooKeeperState",     scan,  present, zookeeper::PortRow)      \
  TABLE(0xD1, zookeeper_ids,       "ZooKeeperID",        scan,  kept,    zookeeper::IdentityRow)  \
  TABLE(0xD2, zookeeper_sessions,  "ZooKeeperSession",   known, kept,    zookeeper::SessionRow)   \
  TABLE(0xD3, znode_owners,        "Index",              known, kept,    zookeeper::EphemeralRow) \
  TABLE(0xD4, znodes,              "Znode",              known, kept,    zookeeper::NodeRow)      \
  TABLE(0xD5, znode_data,          "ZnodeData",          known, kept,    zookeeper::NodeData)     \
  TABLE(0xE0, etcd_pending,        "EtcdState",             scan,  kept,    etcd::PendingWrites)  \
  TABLE(0xE1, etcd_urls,           "EtcdState",             scan,  present, etcd::ServerUrl)      \
  TABLE(0xE2, etcd_users,          "EtcdUser",              scan,  kept,    etcd::UserRow)        \
  TABLE(0xE3, etcd_roles,          "EtcdRole",              scan,  kept,    etcd::RoleRow)        \
  TABLE(0xE4, etcd_leases,         "EtcdLease",             known, kept,    etcd::LeaseRow)       \
  TABLE(0xE5, etcd_leased_keys,    "Index",                 known, kept,    etcd::LeasedKey)      \
  TABLE(0xE6, etcd_keys,           "EtcdKey",               known, kept,    etcd::KeyHead)        \
  TABLE(0xE7, etcd_deleted,        "Index",                 known, kept,    etcd::KeyHead)        \
  TABLE(0xE8, etcd_versions,       "Index",                 known, kept,    etcd::VersionMark)    \
  TABLE(0xE9, etcd_compare_scans,  "EtcdState",             scan,  dropped, etcd::CompareScan)    \
  TABLE(0xEA, etcd_reservation,    "EtcdState",             scan,  dropped, etcd::Reservation)    \
  TABLE(0xF0, grace_periods,       "Restore",               scan,  dropped, GracePeriod)          \
  TABLE(0xF1, last_restore,        "Restore",               scan,  dropped, LastRestore)          \
  TABLE(0xF2, absent_members,      "Restore",               scan,  dropped, api::Member)          \
  /* The last table of all: LMDB fills pages only at the end of a database. */                    \
  TABLE(0xFE, etcd_log,            "EtcdVersion",           known, kept,    etcd::LogEntry)

// clang-format on

enum class Table : std::uint8_t {
#define CONCLAVE_TABLE_TAG(tag, name, type, count, restore, row) name = tag,
  CONCLAVE_TABLES(CONCLAVE_TABLE_TAG)
#undef CONCLAVE_TABLE_TAG
};

/// `known`: Meta or another row stores the count, or (for kv) it is the total minus the rows of all
/// other tables.
enum class RowCount : std::uint8_t { scan, known };
enum class AtRestore : std::uint8_t { stamped, kept, dropped, present };

struct TableInfo {
  Table table;
  std::string_view type;
  RowCount count;
  AtRestore restore;
};

inline constexpr TableInfo tables[] = {
#define CONCLAVE_TABLE_INFO(tag, name, type, count, restore, row) \
  {Table::name, type, RowCount::count, AtRestore::restore},
    CONCLAVE_TABLES(CONCLAVE_TABLE_INFO)
#undef CONCLAVE_TABLE_INFO
};

/// The table of the row with this key; nullptr if this version does not know the table.
constexpr const TableInfo* table_of(std::string_view key) {
  const auto* found = std::ranges::find(tables, static_cast<Table>(key.front()), &TableInfo::table);
  return found == std::end(tables) ? nullptr : found;
}

}  // namespace conclave::daemon
