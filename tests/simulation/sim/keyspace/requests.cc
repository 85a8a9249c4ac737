#include "tests/simulation/sim/keyspace/requests.h"

#include <algorithm>
#include <iterator>

#include "api/etcd/validation.h"

namespace conclave::daemon::etcd {

std::int64_t RandomRequests::number(std::int64_t low, std::int64_t high) {
  return low + static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(high - low + 1)));
}

std::int64_t RandomRequests::revision() {
  return number(std::max<std::int64_t>(model_.compacted() - 1, 1), model_.revision() + 1);
}

std::int64_t RandomRequests::lease() {
  const auto& leases = model_.leases();
  if (leases.empty() || rng_.chance(1, 8)) return number(1, 3);
  return std::next(leases.begin(), number(0, std::ssize(leases) - 1))->first;
}

DeleteRangeRequest RandomRequests::interval() {
  DeleteRangeRequest keys{.key = key()};
  const std::uint64_t choice = rng_.below(8);
  if (choice == 0) keys.range_end = zero_byte;
  if (choice == 1) keys.range_end = prefix_end(keys.key);
  if (choice == 2 || choice == 3) keys.range_end = key();
  return keys;
}

RangeRequest RandomRequests::range() {
  DeleteRangeRequest keys = interval();
  if (rng_.chance(1, 3)) keys = {keys_.front(), std::string(zero_byte)};
  RangeRequest range{.key = keys.key, .range_end = keys.range_end};
  if (rng_.chance(1, 3)) range.limit = number(1, 5);
  if (rng_.chance(1, 3)) range.revision = revision();
  if (rng_.chance(1, 2)) {
    range.sort_order = static_cast<SortOrder>(rng_.below(3));
    range.sort_target = static_cast<SortTarget>(rng_.below(5));
  }
  range.keys_only = rng_.chance(1, 6);
  range.count_only = rng_.chance(1, 10);
  for (std::int64_t* filter : {&range.min_mod_revision, &range.max_mod_revision,
                               &range.min_create_revision, &range.max_create_revision}) {
    if (rng_.chance(1, 12)) *filter = revision();
  }
  return range;
}

Compare RandomRequests::compare() {
  const DeleteRangeRequest keys = interval();
  const std::vector<KeyValue> found = model_.keys_at({keys.key}, model_.revision());
  const KeyValue kv = found.empty() || rng_.chance(1, 4) ? KeyValue{} : found.front();
  return {.result = static_cast<CompareResult>(rng_.below(4)),
          .target = static_cast<CompareTarget>(rng_.below(5)),
          .key = keys.key,
          .version = kv.version,
          .create_revision = kv.create_revision,
          .mod_revision = kv.mod_revision,
          .value = kv.value,
          .lease = kv.lease,
          .range_end = keys.range_end};
}

RequestOp RandomRequests::operation(int depth) {
  RequestOp op;
  const std::uint64_t choice = rng_.below(depth < 2 ? 12 : 11);
  if (choice < 7) {
    PutRequest& put = op.request_put.emplace(PutRequest{.key = key()});
    put.prev_kv = rng_.chance(1, 2);
    put.ignore_value = rng_.chance(1, 12);
    put.ignore_lease = rng_.chance(1, 12);
    if (!put.ignore_value && rng_.chance(9, 10)) put.value = std::to_string(rng_.below(20));
    if (!put.ignore_lease && rng_.chance(1, 5)) put.lease = lease();
  } else if (choice < 8) {
    op.request_delete_range = interval();
    op.request_delete_range->prev_kv = rng_.chance(1, 2);
  } else if (choice < 11) {
    op.request_range = range();
  } else {
    op.request_txn.push_back(any_txn(depth + 1));
  }
  return op;
}

TxnRequest RandomRequests::any_txn(int depth) {
  TxnRequest txn;
  for (std::uint64_t i = rng_.below(3); i > 0; --i) txn.compare.push_back(compare());
  for (std::uint64_t i = rng_.between(1, 4); i > 0; --i) txn.success.push_back(operation(depth));
  for (std::uint64_t i = rng_.below(3); i > 0; --i) txn.failure.push_back(operation(depth));
  return txn;
}

TxnRequest RandomRequests::txn() {
  for (;;) {
    TxnRequest txn = any_txn(0);
    if (check_txn(txn, 128) == EtcdError::none) return txn;
  }
}

TxnRequest put_many(const std::string& prefix, std::size_t first, std::size_t count,
                    std::int64_t lease) {
  TxnRequest txn;
  for (std::size_t i = first; i < first + count; ++i) {
    txn.success.emplace_back().request_put =
        PutRequest{.key = prefix + std::to_string(i), .lease = lease};
  }
  return txn;
}

TxnRequest delete_prefix(const std::string& prefix) {
  TxnRequest txn;
  txn.success.emplace_back().request_delete_range = DeleteRangeRequest{prefix, prefix_end(prefix)};
  return txn;
}

}  // namespace conclave::daemon::etcd
