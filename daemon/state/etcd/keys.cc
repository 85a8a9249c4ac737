#include "daemon/state/etcd/changes.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "daemon/tables/etcd/txn_plan.h"
#include "daemon/tables/etcd/versions.h"
#include "daemon/tables/row.h"

namespace conclave::daemon::etcd {
namespace {

EtcdError check_writable(const Summary& summary) {
  if (summary.is_importing()) return EtcdError::importing;
  return summary.pending_revision != 0 ? EtcdError::busy : EtcdError::none;
}

void put_version(Writer& writer, Place place, const PutRequest& put) {
  const auto before = writer.find(put.key);
  std::string kept_value;
  if (put.ignore_value) {
    with_entry(writer.rows(), before->latest,
               [&](const LogEntry& entry) { kept_value = entry.value; });
  }
  writer.write(place,
               {.key = put.key,
                .create_revision = before ? before->create_revision : place.revision,
                .version = before ? before->version + 1 : 1,
                .value = put.ignore_value ? kept_value : put.value,
                .lease = put.ignore_lease ? before->lease : put.lease},
               before);
}

/// Deletes at most `room` keys, and subtracts them. True: none are left.
bool delete_slice(Writer& writer, std::int64_t revision, Deletion& deletion, std::size_t& room) {
  std::vector<std::string> keys;
  bool is_complete = true;
  const auto take = [&](std::string_view key) {
    is_complete = keys.size() < room;
    if (is_complete) keys.emplace_back(key);
    return is_complete;
  };
  if (deletion.lease != 0) {
    visit_leased_keys(writer.rows(), deletion.lease, take);
  } else {
    visit_heads(writer.rows(), Table::etcd_keys, interval_of(deletion),
                [&](std::string_view key, const KeyHead&) { return take(key); });
  }
  for (const std::string& key : keys)
    writer.write({revision, deletion.next_sub++}, {.key = key}, writer.find(key));
  room -= keys.size();
  if (is_complete && deletion.lease != 0) writer.erase_lease(deletion.lease);
  return is_complete;
}

/// Completes the revision that is being written, or leaves it pending. `has_written`: it has
/// entries already. Outcome::done says whether it has any in the end.
void complete_revision(Writer& writer, std::vector<Deletion> deletions, bool has_written,
                       Outcome& outcome) {
  Summary& summary = writer.summary();
  const std::int64_t revision = summary.present().revision;
  std::size_t room = slice_keys_max;
  auto next = deletions.begin();
  while (next != deletions.end() && delete_slice(writer, revision, *next, room)) ++next;
  outcome.done = has_written || room < slice_keys_max;
  if (next != deletions.end()) {
    if (summary.pending_revision == 0) summary.pending_job = writer.global_revision();
    summary.pending_revision = revision;
    outcome.job = summary.pending_job;
    return writer.put_record(pending_key(), PendingDeletions{{next, deletions.end()}});
  }
  if (outcome.done) ++summary.revision;
  if (summary.pending_revision == 0) return;
  writer.erase_record(pending_key());
  summary.pending_revision = 0;
  summary.pending_job = 0;
  if (summary.revision == revision) return;
  // A restore has moved the revision on meanwhile, so the entries are not where watchers look.
  summary.compacted = summary.revision;
  summary.history_start = summary.revision + 1;
}

}  // namespace

EtcdError apply_change(Writer& writer, const EtcdTxn& txn, Outcome& outcome) {
  if (const EtcdError fault = check_writable(writer.summary()); fault != EtcdError::none)
    return fault;
  Checked<std::string> branches = plan_txn(writer.rows(), writer.summary(), txn.request);
  if (!branches) return branches.error();
  // No key is both put and deleted, so the deletions may come last.
  std::vector<Deletion> deletions;
  bool has_written = false;
  std::uint64_t number = 0;
  visit_operations(txn.request, *branches, [&](const RequestOp& op) {
    const Place place = Place::of_operation(writer.summary().revision + 1, number++);
    if (op.request_put) {
      put_version(writer, place, *op.request_put);
      has_written = true;
    } else if (const auto& erase = op.request_delete_range) {
      deletions.push_back(
          {.key = erase->key, .range_end = erase->range_end, .next_sub = place.sub});
    }
  });
  complete_revision(writer, std::move(deletions), has_written, outcome);
  outcome.etcd.branches = std::move(*branches);
  return EtcdError::none;
}

void delete_pending(Writer& writer, Outcome& outcome) {
  complete_revision(writer, read_row<PendingDeletions>(writer.rows(), pending_key())->deletions,
                    true, outcome);
}

EtcdError apply_change(Writer& writer, const EtcdCompact& compact, Outcome&) {
  Summary& summary = writer.summary();
  if (compact.revision < summary.compacted + (compact.drops_events ? 0 : 1))
    return EtcdError::compacted;
  if (compact.revision > summary.revision) return EtcdError::future_revision;
  summary.compacted = compact.revision;
  if (compact.drops_events) summary.history_start = compact.revision + 1;
  writer.mark_changed();
  return EtcdError::none;
}

/// It stops before the first revision that can still be watched from.
EtcdError apply_change(Writer& writer, const EtcdSweep&, Outcome& outcome) {
  Summary& summary = writer.summary();
  if (summary.pending_revision != 0) return EtcdError::busy;
  outcome.done = true;
  if (summary.is_swept()) return EtcdError::none;
  struct Swept {
    Place place;
    LogEntry entry;  ///< Without its views.
    std::string key;
  };
  std::vector<Swept> slice;
  Place end{summary.first_watchable(), 0};
  std::size_t bytes = 0;
  visit_log(writer.rows(), summary.swept, [&](Place place, const LogEntry& entry) {
    if (place >= end) return false;
    if (slice.size() == slice_keys_max || bytes > command_bytes_max) {
      end = place;
      return false;
    }
    bytes += entry.key.size() + entry.value.size() + entry.previous_bytes;
    slice.push_back({place, entry, std::string(entry.key)});
    return true;
  });
  for (Swept& one : slice) {
    one.entry.key = one.key;
    one.entry.value = {};
    writer.sweep(one.place, one.entry);
  }
  summary.swept = end;
  writer.mark_changed();
  outcome.done = summary.is_swept();
  return EtcdError::none;
}

EtcdError apply_change(Writer& writer, const EtcdGrant& grant, Outcome&) {
  if (writer.summary().is_importing()) return EtcdError::importing;
  if (find_lease(writer.rows(), grant.lease)) return EtcdError::lease_exists;
  writer.start_lease(grant.lease, grant.ttl, grant.ttl);
  return EtcdError::none;
}

EtcdError apply_change(Writer& writer, const EtcdRenew& renew, Outcome&) {
  const auto lease = find_lease(writer.rows(), renew.lease);
  if (!lease || lease->is_ending) return EtcdError::lease_not_found;
  writer.start_lease(lease->id, lease->ttl, lease->ttl);
  return EtcdError::none;
}

EtcdError apply_change(Writer& writer, const EtcdRevoke& revoke, Outcome& outcome) {
  if (const EtcdError fault = check_writable(writer.summary()); fault != EtcdError::none)
    return fault;
  auto lease = find_lease(writer.rows(), revoke.lease);
  if (!lease || (revoke.expired_since != 0 && revoke.expired_since != lease->since))
    return EtcdError::lease_not_found;
  writer.changes().etcd_leases.push_back({lease->id, 0});
  complete_revision(writer, {{.lease = lease->id}}, false, outcome);
  lease->is_ending = outcome.job != 0;
  if (lease->is_ending) writer.put_record(lease_key(lease->id), *lease);
  return EtcdError::none;
}

}  // namespace conclave::daemon::etcd
