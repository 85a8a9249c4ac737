#pragma once

/// What LMDB's latest commit lacks, for readers on other threads: the write buffer as it was at
/// that commit, and the rows that batches have written since. With these, LMDB commits as rarely
/// with other threads as without them, and no reader waits for the main thread.
///
/// A reader opens an LMDB transaction, and then finds the layer for that commit. The layer of a
/// commit is added before LMDB shows the commit, and the previous one is removed afterwards. So a
/// reader finds none only if it was overtaken by a commit, and then it begins again.
///
/// That also protects it from a race in LMDB: a read transaction takes the number of a commit, and
/// then copies the meta page that every second commit overwrites. If two commits come in between,
/// it has the number of one commit and the rows of a later one.

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>

#include "daemon/core/store/environment.h"
#include "daemon/core/store/recent_rows.h"
#include "daemon/core/store/write_buffer.h"

namespace conclave::daemon {

struct CommitId {
  const Environment* environment = nullptr;
  std::size_t transaction = 0;
  friend bool operator==(const CommitId&, const CommitId&) = default;
};

CommitId latest_commit(const Environment& environment);

struct UncommittedLayer {
  UncommittedLayer(CommitId of, WriteBuffer& buffered, AppliedPosition applied)
      : commit(of), buffer(buffered.freeze()), rows(applied) {}

  const CommitId commit;
  const std::shared_ptr<const WriteBuffer> buffer;
  RecentRows rows;
  std::atomic<bool> is_latest = true;
};

/// `committed`, which shows the layer's commit, with all batches that the layer has published.
ReadSnapshot with_layer(ReadSnapshot committed, std::shared_ptr<const UncommittedLayer> layer);

/// Main thread, except find(). It does nothing until the first layer is added.
class Uncommitted {
 public:
  bool is_on() const { return latest_ != nullptr; }
  /// Requires: is_on().
  RecentRows& rows() { return latest_->rows; }
  /// Adds a write to the recent rows, if those are on.
  void note_write(std::string_view key, std::optional<std::string_view> row) {
    if (is_on()) rows().set(key, row);
  }
  /// Whether LMDB should commit, because the recent rows take more than `bytes_max` of memory, or
  /// scans would have to skip too many erased rows.
  bool is_full(std::size_t bytes_max) const;

  /// Adds the layer of `commit`, calls `show`, which makes LMDB show that commit, and removes the
  /// previous layer.
  void advance(CommitId commit, WriteBuffer& buffer, AppliedPosition applied,
               FunctionRef<void()> show);

  /// nullptr if a later commit has replaced it. `last` is the reader's own: it remembers the
  /// result, which saves a lock until the next commit.
  std::shared_ptr<const UncommittedLayer> find(CommitId commit,
                                               std::weak_ptr<const UncommittedLayer>& last) const;

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<UncommittedLayer> latest_;
  std::shared_ptr<UncommittedLayer> previous_;
};

}  // namespace conclave::daemon
