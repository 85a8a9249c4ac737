#pragma once

/// A snapshot's rows as the restored state has them (daemon/core/state/restore/restamping.h), in
/// ascending order of their keys. Blocking; one thread.

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "base/core/result.h"
#include "daemon/core/snapshot/row_source.h"
#include "daemon/core/snapshot/stream.h"
#include "daemon/core/state/restore/restamping.h"
#include "daemon/core/store/store.h"

namespace conclave::daemon {

class RestampedRows final : public RowSource {
 public:
  /// `kept`: the present rows that the snapshot's format cannot hold; nullptr = it holds all.
  RestampedRows(std::unique_ptr<RowSource> snapshot, RestoreBasis basis,
                std::unique_ptr<RowSource> kept = nullptr)
      : basis_(std::move(basis)),
        stamping_(basis_),
        snapshot_(std::move(snapshot)),
        kept_(std::move(kept)) {}
  RestampedRows(const RestampedRows&) = delete;
  RestampedRows& operator=(const RestampedRows&) = delete;

  Result<bool> next() override;
  std::string_view key() const override { return current_.key; }
  std::string_view row() const override { return current_.row; }

 private:
  Result<void> advance();
  Result<void> advance_kept();
  bool has_reached(Table table) const;
  void add_derived_rows();
  void add(RowList rows);

  RestoreBasis basis_;
  Restamping stamping_;
  const std::unique_ptr<RowSource> snapshot_;
  std::unique_ptr<RowSource> kept_;  ///< nullptr after its last row.
  std::size_t next_present_ = 0;
  SnapshotRow waiting_;  ///< The snapshot's next, when has_waiting_.
  bool has_waiting_ = false;
  bool has_kept_ = false;  ///< The row of `kept_` was not given yet.
  bool ended_ = false;
  // Which rows were added to basis_.present.
  bool has_locks_ = false;
  bool has_etcd_summary_ = false;
  bool has_aftermath_ = false;
  SnapshotRow current_;
};

/// The rows of the state that a file in Consul's format leaves alone.
std::unique_ptr<RowSource> rows_beyond_consul(ReadSnapshot state);

/// Reads all of a snapshot file: what stands against putting it in the place of a state. It costs a
/// pass over the file, so that no server finds out when the command is committed already.
Result<SnapshotHeader> check_restorable(const std::string& path, std::string_view id);

/// The same of a file that has no name yet; then it is synced and gets it.
Result<void> take_up_restorable(const std::string& directory, const std::string& path,
                                const std::string& id);

}  // namespace conclave::daemon
