#pragma once

/// What became of a command. Kept with a request's id in the state, so its fields are a schema like
/// those of commands.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/catalog.h"
#include "api/model/field.h"
#include "api/model/kv.h"

namespace conclave::daemon {

/// One failed operation of a transaction.
struct TxnError {
  std::uint64_t op_index = 0;
  std::string what;

  friend bool operator==(const TxnError&, const TxnError&) = default;
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "OpIndex", &TxnError::op_index),
                           api::field(2, "What", &TxnError::what)};
  }
};

/// What an operation of a transaction on the catalog answers: the one object that is set.
struct CatalogResult {
  std::uint64_t at = 0;  ///< Its place among all results, ascending.
  std::optional<api::Node> node;
  std::optional<api::NodeService> service;
  std::optional<api::HealthCheck> check;

  friend bool operator==(const CatalogResult&, const CatalogResult&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "At", &CatalogResult::at), field(2, "Node", &CatalogResult::node),
        field(3, "Service", &CatalogResult::service), field(4, "Check", &CatalogResult::check)};
  }
};

/// What became of a command. `error` not empty: the command was refused and changed nothing; the
/// text is the body of the HTTP 500 answer. `done` false with no error: the condition did not hold
/// (cas failed, lock held): the API's literal `false`.
struct Outcome {
  bool done = false;
  std::string error;
  std::uint64_t revision = 0;  ///< Of the state after this command.
  std::uint64_t fence = 0;     ///< Of a granted lock.
  /// Not 0: the removal goes on in ContinueJob commands; the proposer's client is answered after
  /// the last.
  std::uint64_t job = 0;
  /// Of a transaction's KV operations; of one that adds to a key, also alone.
  std::vector<api::KvEntry> results;
  std::vector<TxnError> txn_errors;
  std::string created;  ///< Id of the session, user event or prepared query that was made.
  std::vector<CatalogResult> catalog_results;  ///< Of a transaction; the others go between.
  /// The error is about the present state of a lock, for example that Command::lock is not held.
  bool is_conflict = false;

  friend bool operator==(const Outcome&, const Outcome&) = default;
  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(1, "Done", &Outcome::done),
                           field(2, "Error", &Outcome::error),
                           field(3, "Revision", &Outcome::revision),
                           field(4, "Fence", &Outcome::fence),
                           field(5, "Job", &Outcome::job),
                           field(6, "Results", &Outcome::results),
                           field(7, "TxnErrors", &Outcome::txn_errors),
                           field(8, "Created", &Outcome::created),
                           field(9, "CatalogResults", &Outcome::catalog_results),
                           field(10, "LockIsLost", &Outcome::is_conflict)};
  }
};

}  // namespace conclave::daemon
