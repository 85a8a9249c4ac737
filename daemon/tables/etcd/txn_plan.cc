#include "daemon/tables/etcd/txn_plan.h"

#include <algorithm>
#include <compare>

#include "daemon/tables/etcd/leases.h"
#include "daemon/tables/etcd/versions.h"

namespace conclave::daemon::etcd {
namespace {

std::strong_ordering order_of(const ReadRows& rows, const Version& found, const Compare& compare) {
  auto order = std::strong_ordering::equal;
  switch (compare.target) {
    case CompareTarget::version:
      return found.version <=> compare.version;
    case CompareTarget::create:
      return found.create_revision <=> compare.create_revision;
    case CompareTarget::mod:
      return found.place.revision <=> compare.mod_revision;
    case CompareTarget::lease:
      return found.lease <=> compare.lease;
    case CompareTarget::value:
      with_entry(rows, found.place,
                 [&](const LogEntry& entry) { order = entry.value <=> compare.value; });
  }
  return order;
}

bool is_result(std::strong_ordering order, CompareResult result) {
  switch (result) {
    case CompareResult::equal:
      return std::is_eq(order);
    case CompareResult::greater:
      return std::is_gt(order);
    case CompareResult::less:
      return std::is_lt(order);
    case CompareResult::not_equal:
      return std::is_neq(order);
  }
  return false;
}

/// It must hold for every key of its range. A missing key compares as zeros, and has no value.
bool holds(const ReadRows& rows, const Summary& summary, const Compare& compare) {
  bool has_keys = false;
  bool is_true = true;
  visit_versions(rows, summary, interval_of(compare), summary.present(), [&](const Version& found) {
    has_keys = true;
    return is_true = is_result(order_of(rows, found, compare), compare.result);
  });
  if (has_keys) return is_true;
  return compare.target != CompareTarget::value &&
         is_result(order_of(rows, {}, compare), compare.result);
}

EtcdError check_against_state(const ReadRows& rows, const Summary& summary, const RequestOp& op) {
  if (op.request_range) {
    const auto place = place_of_revision(summary, op.request_range->revision);
    return place ? EtcdError::none : place.error();
  }
  if (!op.request_put) return EtcdError::none;
  const PutRequest& put = *op.request_put;
  if (put.lease != 0 && !find_lease(rows, put.lease)) return EtcdError::lease_not_found;
  const bool needs_key = put.ignore_value || put.ignore_lease;
  return needs_key && !rows.get(live_key(put.key)) ? EtcdError::key_not_found : EtcdError::none;
}

EtcdError plan_into(const ReadRows& rows, const Summary& summary, const TxnRequest& txn,
                    std::string& branches) {
  const bool has_succeeded = std::ranges::all_of(
      txn.compare, [&](const Compare& one) { return holds(rows, summary, one); });
  branches += has_succeeded ? 's' : 'f';
  for (const RequestOp& op : has_succeeded ? txn.success : txn.failure) {
    const EtcdError fault = op.request_txn.empty()
                                ? check_against_state(rows, summary, op)
                                : plan_into(rows, summary, op.request_txn.front(), branches);
    if (fault != EtcdError::none) return fault;
  }
  return EtcdError::none;
}

void visit_branch(const TxnRequest& txn, std::string_view& branches,
                  FunctionRef<void(const RequestOp&)> visit) {
  for (const RequestOp& op : take_branch(branches) ? txn.success : txn.failure) {
    if (op.request_txn.empty()) {
      visit(op);
    } else {
      visit_branch(op.request_txn.front(), branches, visit);
    }
  }
}

}  // namespace

Checked<std::string> plan_txn(const ReadRows& rows, const Summary& summary, const TxnRequest& txn) {
  std::string branches;
  const EtcdError fault = plan_into(rows, summary, txn, branches);
  if (fault != EtcdError::none) return std::unexpected(fault);
  return branches;
}

void visit_operations(const TxnRequest& txn, std::string_view branches,
                      FunctionRef<void(const RequestOp&)> visit) {
  visit_branch(txn, branches, visit);
}

}  // namespace conclave::daemon::etcd
