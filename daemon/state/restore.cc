#include "daemon/state/restore.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <type_traits>

#include "api/model/acl.h"
#include "api/model/autopilot.h"
#include "api/model/backup.h"
#include "api/model/ca_root.h"
#include "api/model/catalog.h"
#include "api/model/coordinate.h"
#include "api/model/event.h"
#include "api/model/federation.h"
#include "api/model/history.h"
#include "api/model/kv.h"
#include "api/model/member.h"
#include "api/model/prepared_query.h"
#include "api/model/record.h"
#include "api/model/verification.h"
#include "base/core/text.h"
#include "daemon/command/command.h"
#include "daemon/state/state_machine.h"
#include "daemon/tables/acl.h"
#include "daemon/tables/changes.h"
#include "daemon/tables/checks.h"
#include "daemon/tables/consul_records.h"
#include "daemon/tables/deadlines.h"
#include "daemon/tables/etcd/auth.h"
#include "daemon/tables/etcd/compare_scans.h"
#include "daemon/tables/etcd/keyspace.h"
#include "daemon/tables/etcd/leases.h"
#include "daemon/tables/history/catalog_versions.h"
#include "daemon/tables/history/retention.h"
#include "daemon/tables/jobs.h"
#include "daemon/tables/key.h"
#include "daemon/tables/kv.h"
#include "daemon/tables/locks.h"
#include "daemon/tables/nodes.h"
#include "daemon/tables/once.h"
#include "daemon/tables/prepared_queries.h"
#include "daemon/tables/queues.h"
#include "daemon/tables/requests.h"
#include "daemon/tables/row.h"
#include "daemon/tables/services.h"
#include "daemon/tables/sessions.h"
#include "daemon/tables/topic_index.h"
#include "daemon/tables/zookeeper/clients.h"
#include "daemon/tables/zookeeper/nodes.h"

namespace conclave::daemon {
namespace {

/// What stamping changes in a row: its ModifyIndex, unless there is an overload for its type.
struct Stamp {
  const RestoreBasis& basis;
  std::uint64_t revision;

  void operator()(auto& row) const { row.modify_index = revision; }
  void operator()(KvView& entry) const {
    entry.modify_index = revision;
    entry.version_chain = {};  // Its changes are left behind.
    // A fence never goes back, and the holder that is restored is the only one.
    if (entry.fence != 0) entry.fence = revision;
  }
  void operator()(IndexRow& index) const { index.index = revision; }
  void operator()(etcd::Summary& summary) const {
    // Keys keep their revisions, as with `etcdutl snapshot restore --bump-revision`.
    const std::int64_t latest =
        std::max({summary.revision, summary.import_revision, basis.etcd_revision});
    summary.revision = summary.compacted =
        std::max(latest + std::int64_t{restore_revision_step}, static_cast<std::int64_t>(revision));
    summary.history_start = summary.revision + 1;
    summary.alarms.clear();
  }
  void operator()(zookeeper::TreeSummary& summary) const { summary.restored_at = revision; }
  void operator()(JobRow& job) const {
    // What it removes is now as new as the rest; what comes later is newer.
    for (Removal& removal : job.removals) removal.begun = revision;
  }
  void operator()(TimeRow& time) const {
    // Time never goes back: neither the cluster's nor the one that the snapshot's deadlines are
    // judged by.
    time.cluster_time_ms = std::max(time.cluster_time_ms, basis.cluster_time_ms);
  }
  void operator()(Meta& meta) const {
    meta.revision = meta.index_floor = revision;
    meta.feature_level = std::max(meta.feature_level, basis.feature_level);
    meta.kv_index = meta.sessions_index = meta.nodes_index = revision;
    meta.services_index = meta.checks_index = meta.members_index = revision;
    meta.queries_index = meta.coordinates_index = revision;
    // Without access control a state is as versions without it write it.
    if (meta.acl_index != 0) meta.acl_index = revision;
    if (meta.locks_index != 0 || basis.feature_level >= release_0_3_level)
      meta.locks_index = revision;
    if (meta.history_index != 0) meta.history_index = revision;
    if (meta.queues_index != 0) meta.queues_index = revision;
    meta.service_extinction_index = meta.node_extinction_index = revision;
    meta.changes_count = meta.changes_bytes = 0;
    meta.changes_floor = revision;
  }
};

/// How long a holder without a time of its own gets to learn of the restore and end its work.
constexpr std::uint64_t revoked_grace_ms = 10'000;

/// With the time that it had left at `before_ms`, from `now_ms` on. It has no owner that could take
/// it again, and no text that would name a leader.
LockRequest revoked(LockRequest lock_request, std::uint64_t before_ms, std::uint64_t now_ms) {
  lock_request.is_revoked = true;
  if (lock_request.label.empty()) lock_request.label = lock_request.owner;
  lock_request.owner.clear();
  lock_request.text.clear();
  for (Hold& hold : lock_request.holds) {
    const bool has_time = hold.end_ms != 0 && !hold.is_provisional;
    const std::uint64_t left_ms =
        has_time ? std::max(hold.end_ms, before_ms + 1) - before_ms : revoked_grace_ms;
    hold = {.number = hold.number, .ttl_ms = hold.ttl_ms, .end_ms = now_ms + left_ms};
  }
  return lock_request;
}

}  // namespace

std::uint64_t revision_floor_at(Nanos unix_now) {
  constexpr std::chrono::seconds year_2026(1'767'225'600);
  const auto since = std::chrono::duration_cast<std::chrono::microseconds>(unix_now - year_2026);
  // Never below what a restore gave before there was a floor.
  return std::max(static_cast<std::uint64_t>(std::max<std::int64_t>(since.count(), 0)),
                  2 * restore_revision_step);
}

RestoreBasis restore_basis(const ReadRows& present, std::uint64_t cluster_time_ms) {
  const Meta meta = read_meta(present);
  RestoreBasis basis{.revision = meta.revision,
                     .feature_level = meta.feature_level,
                     .cluster_time_ms = std::max(cluster_time_ms, stored_cluster_time_ms(present))};
  if (present.get(etcd::summary_key())) basis.etcd_revision = etcd::read_summary(present).revision;
  for (const TableInfo& table : tables) {
    if (table.restore != AtRestore::present && table.table != Table::once_jobs) continue;
    present.scan_prefix(table_key(table.table), [&](std::string_view key, std::string_view row) {
      basis.present.emplace_back(key, row);
      return true;
    });
  }
  if (meta.feature_level < release_0_3_level) return basis;
  visit_rows<LockRequest>(present, table_key(Table::lock_requests),
                          [&](const LockRequest& lock_request) {
                            if (lock_request.is_holder) basis.holders.push_back(lock_request);
                            return true;
                          });
  return basis;
}

std::vector<std::pair<std::string, std::string>> revoked_locks(const RestoreBasis& basis,
                                                               std::uint64_t now_ms,
                                                               std::uint64_t revision) {
  std::vector<std::pair<std::string, std::string>> rows;
  std::map<std::string, LockRow> locks;
  for (const LockRequest& held : basis.holders) {
    const LockRequest lock_request = revoked(held, basis.cluster_time_ms, now_ms);
    rows.emplace_back(lock_request_key(lock_request.fence), api::encode_record(lock_request));
    for (const Hold& hold : lock_request.holds) {
      rows.emplace_back(hold_by_end_key(hold.end_ms, hold.number),
                        api::encode_record(HoldRef{lock_request.fence, hold.number}));
    }
    for (const std::string& name : lock_request.locks) {
      rows.emplace_back(lock_request_by_lock_key(name, true, lock_request.fence),
                        api::encode_record(LockRequestRef{lock_request.fence}));
      locks.try_emplace(name, LockRow{.name = name, .modify_index = revision})
          .first->second.add_holder(lock_request.limit);
    }
  }
  for (const auto& [name, lock] : locks)
    rows.emplace_back(lock_key(name), api::encode_record(lock));
  return rows;
}

std::string empty_etcd_summary(const RestoreBasis& basis, std::uint64_t revision) {
  etcd::Summary summary;
  Stamp{basis, revision}(summary);
  return api::encode_record(summary);
}

Restamping::Restored Restamping::row(std::string_view key, std::string_view row) {
  auto stamped = stamp(key, row);
  if (stamped) return stamped;
  return fail(ErrorCode::corrupt,
              "the snapshot's row with key 0x" + encode_hex(key) +
                  " cannot be restored by this version: " + stamped.error().message);
}

Restamping::Restored Restamping::stamp(std::string_view key, std::string_view row) {
  const auto table = static_cast<Table>(key.front());
  if (!saw_meta() && table != Table::meta) {
    return fail(ErrorCode::corrupt, "it is not the first row of a state");
  }
  switch (table) {
#define CONCLAVE_RESTORE(tag, name, type, count, restore, row_type) \
  case Table::name:                                                 \
    return restore<row_type>(row);
    CONCLAVE_TABLES(CONCLAVE_RESTORE)
#undef CONCLAVE_RESTORE
  }
  return fail(ErrorCode::corrupt, "its table is not known");
}

template <class Row>
Restamping::Restored Restamping::dropped(std::string_view) {
  return std::optional<std::string_view>();
}

template <class Row>
Restamping::Restored Restamping::present(std::string_view) {
  return std::optional<std::string_view>();
}

template <class Row>
Restamping::Restored Restamping::kept(std::string_view row) {
  CONCLAVE_TRY(api::decode_record<Row>(row));
  return std::optional(row);
}

template <class Row>
Restamping::Restored Restamping::stamped(std::string_view row) {
  CONCLAVE_TRY_ASSIGN(Row value, api::decode_record<Row>(row));
  if constexpr (std::is_same_v<Row, Meta>) {
    if (std::max(value.feature_level, basis_.feature_level) > supported_feature_level) {
      return fail(ErrorCode::corrupt, "it needs a later version");
    }
    const std::uint64_t latest = std::max(value.revision, basis_.revision);
    revision_ =
        latest < basis_.revision_floor ? basis_.revision_floor : latest + restore_revision_step;
  }
  Stamp{basis_, revision_}(value);
  if constexpr (std::is_same_v<Row, TimeRow>) cluster_time_ms_ = value.cluster_time_ms;
  changed_ = api::encode_record(value);
  return std::optional<std::string_view>(changed_);
}

}  // namespace conclave::daemon
