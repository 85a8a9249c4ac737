#pragma once

/// Decides which operations of a transaction run. All compares, nested ones too, see the state
/// before the transaction, so this is known before the first write.

#include <cstdint>
#include <string>
#include <string_view>

#include "api/etcd/errors.h"
#include "daemon/store/rows.h"
#include "daemon/tables/etcd/keyspace.h"

namespace conclave::daemon::etcd {

/// Returns the *branches*: a letter for each transaction that runs, outermost first, 's' if its
/// compares hold and 'f' if not. Fails if an operation that would run cannot.
Checked<std::string> plan_txn(const ReadRows& rows, const Summary& summary, const TxnRequest& txn);

/// Takes the next letter of `branches`. True: the compares held.
inline bool take_branch(std::string_view& branches) {
  const bool has_succeeded = branches.starts_with('s');
  branches.remove_prefix(branches.empty() ? 0 : 1);
  return has_succeeded;
}

/// Visits the ranges, puts and deletes that run, in their order.
void visit_operations(const TxnRequest& txn, std::string_view branches,
                      FunctionRef<void(const RequestOp&)> visit);

}  // namespace conclave::daemon::etcd
