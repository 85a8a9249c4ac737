#include "cli/commands/import/etcd/etcd_copy.h"

#include <algorithm>
#include <set>
#include <utility>

#include "api/etcd/interval.h"
#include "api/etcd/watch.h"

namespace conclave::cli {
namespace {

using api::etcd::DeleteRangeRequest;
using api::etcd::EmptyMessage;
using api::etcd::HeaderResponse;
using api::etcd::import_path;
using api::etcd::ImportRequest;
using api::etcd::ImportResponse;
using api::etcd::key_after;
using api::etcd::KeyValue;
using api::etcd::lease_ttl_min;
using api::etcd::LeaseGrantRequest;
using api::etcd::LeaseId;
using api::etcd::LeaseLeasesResponse;
using api::etcd::LeaseResponse;
using api::etcd::PutRequest;
using api::etcd::ResponseHeader;
using api::etcd::TxnRequest;
using api::etcd::WatchCreateRequest;
using api::etcd::WatchEvent;
using api::etcd::WatchRequest;
using api::etcd::WatchResponse;
using api::etcd::zero_byte;

constexpr std::size_t request_bytes = 256 << 10;
/// Below etcd's default limit of a transaction.
constexpr std::size_t puts_per_txn = 100;
constexpr std::size_t leases_per_request = 1000;
constexpr std::size_t examples_max = 100;

/// Takes the next keys: at least one unless there is none, and no more than the limits allow.
Result<std::vector<KeyValue>> take_keys(EtcdKeyReader& reader, std::size_t count_max) {
  std::vector<KeyValue> kvs;
  for (std::size_t bytes = 0; kvs.size() < count_max; reader.pop()) {
    CONCLAVE_TRY_ASSIGN(KeyValue* const next, reader.peek());
    if (next == nullptr || (!kvs.empty() && bytes + bytes_of(*next) > request_bytes)) break;
    bytes += bytes_of(*next);
    kvs.push_back(std::move(*next));
  }
  return kvs;
}

Result<void> grant_copy(EtcdStore& from, EtcdStore& to, std::int64_t id) {
  CONCLAVE_TRY_ASSIGN(const auto lease, from.find_lease(id));
  const LeaseGrantRequest grant{.ttl = lease ? lease->granted_ttl : lease_ttl_min, .id = id};
  CONCLAVE_TRY(to.call<LeaseResponse>("/etcdserverpb.Lease/LeaseGrant", grant));
  return {};
}

Result<std::vector<LeaseId>> leases_of(EtcdStore& store) {
  CONCLAVE_TRY_ASSIGN(auto listed, store.call<LeaseLeasesResponse>(
                                       "/etcdserverpb.Lease/LeaseLeases", EmptyMessage{}));
  return std::move(listed.leases);
}

std::string difference_of(const KeyValue* from, const KeyValue* to, bool with_revisions) {
  if (to == nullptr) return from->key + " is missing at the destination";
  if (from == nullptr) return to->key + " exists only at the destination";
  if (from->value != to->value) return from->key + " has another value";
  if (from->lease != to->lease) return from->key + " has another lease";
  return with_revisions && *from != *to ? from->key + " has other revisions" : "";
}

}  // namespace

Result<std::int64_t> EtcdMirror::send(ImportRequest request) {
  request.source = source_id_;
  for (;;) {
    CONCLAVE_TRY_ASSIGN(const auto response, to_.call<ImportResponse>(import_path, request));
    if (response.is_done) return response.header.revision;
  }
}

Result<std::uint64_t> EtcdMirror::catch_up() {
  CONCLAVE_TRY_ASSIGN(const ResponseHeader source, from_.header());
  if (source.cluster_id != source_id_ || source.revision < revision_) {
    return fail(ErrorCode::conflict, from_.address() + " is another cluster now, or was restored");
  }
  if (revision_ == 0) return copy_all(source.revision);
  auto changes = copy_changes(source.revision);
  if (!changes && watch_) from_.client().close(*std::exchange(watch_, std::nullopt));
  return changes;
}

Result<std::uint64_t> EtcdMirror::copy_all(std::int64_t revision) {
  EtcdKeyReader reader(from_, revision);
  std::uint64_t keys = 0;
  for (DeleteRangeRequest covered{.range_end = std::string(zero_byte)};;) {
    CONCLAVE_TRY_ASSIGN(std::vector<KeyValue> kvs, take_keys(reader, SIZE_MAX));
    const bool is_last = kvs.empty();
    keys += kvs.size();
    covered.key = std::exchange(covered.range_end,
                                is_last ? std::string(zero_byte) : key_after(kvs.back().key));
    CONCLAVE_TRY(send({.revision = revision,
                       .replaces = covered,
                       .kvs = std::move(kvs),
                       .publishes = is_last,
                       .skips_history = is_last}));
    if (is_last) break;
  }
  revision_ = revision;
  return keys;
}

Result<std::uint64_t> EtcdMirror::copy_changes(std::int64_t revision) {
  std::uint64_t changes = 0;
  if (!watch_ && revision_ < revision) {
    const auto opened = from_.client().open("/etcdserverpb.Watch/Watch");
    if (!opened) return std::unexpected(from_.error_of(opened.error()));
    const std::string zero(zero_byte);
    from_.client().send(
        watch_.emplace(*opened),
        WatchRequest{.create_request = WatchCreateRequest{
                         .key = zero, .range_end = zero, .start_revision = revision_ + 1}});
  }
  // Every revision has an event, so the wait ends.
  while (revision_ < revision) {
    auto response = from_.client().receive<WatchResponse>(*watch_);
    if (!response) return std::unexpected(from_.error_of(response.error()));
    if (response->compact_revision != 0) revision_ = 0;
    if (response->canceled) {
      return fail(
          ErrorCode::unavailable,
          from_.address() + " ended the watch: " +
              (revision_ == 0 ? "changes were compacted" : std::string(response->cancel_reason)));
    }
    std::vector<WatchEvent>& events = response->events;
    for (auto next = events.begin(); next != events.end();) {
      ImportRequest request;
      for (std::size_t bytes = 0;
           next != events.end() && (bytes == 0 || bytes + bytes_of(next->kv) <= request_bytes);
           ++next) {
        bytes += bytes_of(next->kv);
        request.revision = next->kv.mod_revision;
        request.kvs.push_back(std::move(next->kv));
      }
      request.publishes = next == events.end();
      CONCLAVE_TRY(send(std::move(request)));
    }
    if (!events.empty()) revision_ = events.back().kv.mod_revision;
    changes += events.size();
  }
  return changes;
}

Result<std::int64_t> EtcdMirror::finish() {
  CONCLAVE_TRY_ASSIGN(const std::vector<LeaseId> ids, leases_of(from_));
  ImportRequest request;
  leases_ = 0;
  for (const LeaseId& listed : ids) {
    CONCLAVE_TRY_ASSIGN(const auto lease, from_.find_lease(listed.id));
    if (!lease) continue;
    // The remaining time is rounded down, and a lease must not end early.
    request.leases.push_back(
        {listed.id, lease->granted_ttl, std::min(lease->ttl + 1, lease->granted_ttl)});
    if (++leases_ % leases_per_request == 0) CONCLAVE_TRY(send(std::exchange(request, {})));
  }
  request.finishes = true;
  return send(std::move(request));
}

Result<std::int64_t> copy_by_writes(EtcdStore& from, std::int64_t revision, EtcdStore& to) {
  std::set<std::int64_t> granted = {0};
  // Keys with leases come last, because their time runs from the grant on.
  for (const bool with_leases : {false, true}) {
    for (EtcdKeyReader reader(from, revision);;) {
      CONCLAVE_TRY_ASSIGN(std::vector<KeyValue> kvs, take_keys(reader, puts_per_txn));
      if (kvs.empty()) break;
      TxnRequest txn;
      for (KeyValue& kv : kvs) {
        if ((kv.lease != 0) != with_leases) continue;
        if (granted.insert(kv.lease).second) CONCLAVE_TRY(grant_copy(from, to, kv.lease));
        txn.success.emplace_back().request_put =
            PutRequest{std::move(kv.key), std::move(kv.value), kv.lease};
      }
      if (!txn.success.empty()) CONCLAVE_TRY(to.call<HeaderResponse>("/etcdserverpb.KV/Txn", txn));
    }
  }
  CONCLAVE_TRY_ASSIGN(const std::vector<LeaseId> ids, leases_of(from));
  for (const LeaseId& listed : ids) {
    if (!granted.contains(listed.id)) CONCLAVE_TRY(grant_copy(from, to, listed.id));
  }
  CONCLAVE_TRY_ASSIGN(const ResponseHeader header, to.header());
  return header.revision;
}

Result<EtcdComparison> compare_keys(EtcdKeyReader from, EtcdKeyReader to, bool with_revisions) {
  for (EtcdComparison comparison;;) {
    CONCLAVE_TRY_ASSIGN(const KeyValue* source, from.peek());
    CONCLAVE_TRY_ASSIGN(const KeyValue* copy, to.peek());
    if (source == nullptr && copy == nullptr) return comparison;
    if (source != nullptr && copy != nullptr && source->key != copy->key)
      (source->key < copy->key ? copy : source) = nullptr;
    std::string difference = difference_of(source, copy, with_revisions);
    ++comparison.keys;
    if (!difference.empty() && ++comparison.differences <= examples_max)
      comparison.examples.push_back(std::move(difference));
    if (source != nullptr) from.pop();
    if (copy != nullptr) to.pop();
  }
}

}  // namespace conclave::cli
