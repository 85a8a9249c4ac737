#pragma once

/// The LMDB store's open write transaction, and the snapshots that look into it. Main thread.

#include <lmdb.h>

#include <cstddef>
#include <optional>
#include <string_view>

#include "daemon/core/store/held_rows.h"
#include "daemon/core/store/lmdb_rows.h"
#include "daemon/core/store/online_copy.h"
#include "daemon/core/store/store.h"
#include "daemon/core/store/uncommitted.h"
#include "daemon/core/store/write_buffer.h"

namespace conclave::daemon {

/// These rows report each write to `listener.note_write()`, with nullopt for an erased row.
template <class Listener>
class ReportingRows final : public Rows {
 public:
  /// Both arguments outlive this object.
  ReportingRows(Rows& below, Listener& listener) : below_(below), listener_(listener) {}

  std::optional<std::string_view> get(std::string_view key) const override {
    return below_.get(key);
  }
  void scan(std::string_view from, Visitor visit) const override { below_.scan(from, visit); }
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override {
    below_.scan_prefix_from(prefix, from, visit);
  }
  void put(std::string_view key, std::string_view row) override {
    listener_.note_write(key, row);  // This comes first, because the write may end the view `row`.
    below_.put(key, row);
  }
  void erase(std::string_view key) override {
    listener_.note_write(key, std::nullopt);
    below_.erase(key);
  }

 private:
  Rows& below_;
  Listener& listener_;
};

/// The write transaction that batches fill.
struct StoreTransaction {
  StoreTransaction(const Environment& environment, MDB_txn* begun, const Position& before,
                   WriteBuffer& buffer, std::string_view buffered_tables, Uncommitted& uncommitted,
                   ChangedKeys& changed)
      : txn(begun),
        rows(environment, begun, before),
        buffered(rows, buffer, buffered_tables),
        shared(buffered, uncommitted),
        tracked(held, changed) {}
  ~StoreTransaction() {
    rows.close_cursors();
    if (txn != nullptr) mdb_txn_abort(txn);
  }
  StoreTransaction(const StoreTransaction&) = delete;
  StoreTransaction& operator=(const StoreTransaction&) = delete;

  MDB_txn* txn;
  LmdbRows rows;
  BufferedRows buffered;
  ReportingRows<Uncommitted> shared;
  HeldRows held{shared};
  ReportingRows<ChangedKeys> tracked;  ///< Batches use these while the state is being copied.
  bool has_batches = false;            ///< Batches that are committed as far as their writers know.
  std::size_t snapshots = 0;           ///< That look into it.
};

/// A snapshot of what batches have written and the store has not committed yet.
class UncommittedSnapshot final : public ReadSnapshot::Impl {
 public:
  UncommittedSnapshot(StoreTransaction& transaction, AppliedPosition applied)
      : transaction_(transaction), applied_(applied) {
    // A scan would have to do it, and so end the views that were handed out.
    transaction_.held.flush();
    ++transaction_.snapshots;
  }
  ~UncommittedSnapshot() override {
    if (--transaction_.snapshots == 0) transaction_.rows.forget_assembled();
  }
  UncommittedSnapshot(const UncommittedSnapshot&) = delete;
  UncommittedSnapshot& operator=(const UncommittedSnapshot&) = delete;

  const ReadRows& rows() const override { return transaction_.held; }
  AppliedPosition applied() const override { return applied_; }

 private:
  StoreTransaction& transaction_;
  const AppliedPosition applied_;
};

}  // namespace conclave::daemon
