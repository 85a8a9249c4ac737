#pragma once

/// The state: batches write to a memtable, which is flushed to LMDB without syncing and made
/// durable by a checkpoint. After a start the log replays what the last checkpoint does not hold.
///
/// Threads: batches belong to main, and any thread reads. The store has a thread for flushes and
/// one for checkpoints, so a slow sync holds up no flush.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

struct StoreOptions {
  std::string directory;   ///< <data_dir>/state; created if missing.
  bool sync_full = false;  ///< storage.sync = full: every commit is synchronous.
  std::uint64_t map_bytes = 64ull << 30;
  std::uint32_t readers_max = 1024;
  // The memtable is flushed at the first of these limits, and a checkpoint follows.
  std::uint64_t memtable_bytes = 64 << 20;  ///< Its memory, or the size of its log entries.
  /// Rows that batches have read or written, which a start would do again.
  std::uint64_t replay_rows = 1 << 20;
  /// The change of Usage::data_bytes, which is only an estimate until the flush.
  std::uint64_t growth_bytes = UINT64_MAX;
  std::uint32_t checkpoint_ms = 60'000;  ///< Age of the oldest change; 0 = no limit.

  /// The most that one commit of a flush writes, if each row lies in another page.
  std::uint64_t commit_bytes = 8 << 20;
  /// Where flushes and checkpoints run; empty = threads that the store owns. The crash explorer
  /// steps them by hand.
  std::function<void(std::function<void()>)> worker;
};

/// What the state has applied: it is committed together with its effects.
struct AppliedPosition {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  friend bool operator==(const AppliedPosition&, const AppliedPosition&) = default;
};

/// What a generation was built of, when it was a snapshot: where the log goes on.
struct Origin {
  AppliedPosition applied;
  std::string configuration;  ///< In force there, as in its log entry.
  friend bool operator==(const Origin&, const Origin&) = default;
};

struct StateSums {
  std::uint64_t rows = 0;
  std::uint64_t state_hash = 0;  ///< Order-free sum over all rows.
  friend bool operator==(const StateSums&, const StateSums&) = default;
};

/// A read-only view of one committed state. It never lives across a network write, because it keeps
/// its memtables, and keeps LMDB from reusing pages. Move-only; one thread at a time.
class ReadSnapshot {
 public:
  /// What stands behind a snapshot. The store's own goes back to its Reader's pool; tests bring
  /// others.
  class Impl {
   public:
    virtual ~Impl() = default;
    virtual const ReadRows& rows() const = 0;
    virtual AppliedPosition applied() const = 0;
    /// The snapshot ends: deletes `self`, or keeps it for the next one.
    virtual void end(std::unique_ptr<Impl> self) { self.reset(); }
  };

  explicit ReadSnapshot(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
  ~ReadSnapshot() { end(); }
  ReadSnapshot(ReadSnapshot&&) noexcept = default;
  ReadSnapshot& operator=(ReadSnapshot&& other) noexcept {
    if (this != &other) {
      end();
      impl_ = std::move(other.impl_);
    }
    return *this;
  }

  const ReadRows& rows() const { return impl_->rows(); }
  AppliedPosition applied() const { return impl_->applied(); }

 private:
  void end() {
    if (Impl* impl = impl_.get()) impl->end(std::move(impl_));
  }

  std::unique_ptr<Impl> impl_;
};

/// Any thread.
class Reader {
 public:
  virtual ~Reader() = default;
  /// Shows every committed batch. Ends the process if all reader slots are taken.
  virtual ReadSnapshot open() = 0;
};

/// The writes of the entries that are applied together.
class WriteBatch {
 public:
  virtual ~WriteBatch() = default;
  virtual Rows& rows() = 0;
  /// Counts a log entry of this batch. The log keeps it until the next checkpoint, and a start
  /// loads it, even if it changes no row.
  virtual void count_entry(std::uint64_t /*bytes*/) {}
  /// Commits rows and applied position together, so that every snapshot opened from now on shows
  /// them. A failure ends the process.
  virtual void commit(AppliedPosition applied) = 0;
};

class GenerationStore;

class Store {
 public:
  /// Opens the newest generation the same way on every start: put the checkpoint's meta pages back,
  /// fsync, open, pin. Errors: directory in use by another process, not writable, unknown format,
  /// both checkpoints unreadable (corrupt: rebuild). `main` need not run yet.
  static Result<std::unique_ptr<GenerationStore>> open(const StoreOptions& options, Loop& main,
                                                       Metrics& metrics);
  virtual ~Store() = default;

  virtual AppliedPosition applied() const = 0;
  /// At most one batch at a time. Nothing may follow one that was not committed. It blocks while
  /// is_full().
  virtual std::unique_ptr<WriteBatch> begin() = 0;
  /// Whether the memtable has reached its limit before the previous one was flushed. On a nearly
  /// full disk, that one's checkpoint must be complete too.
  virtual bool is_full() const { return false; }
  /// Called on main when that may be over.
  virtual void on_room(std::function<void()> /*resume*/) {}
  /// These readers share one pool of snapshots, and keep the environment open. Any thread.
  virtual std::unique_ptr<Reader> make_reader() = 0;

  /// Called on main after each durable checkpoint with the applied index it holds; the log may be
  /// cut up to there.
  virtual void on_checkpoint(std::function<void(AppliedPosition)> done) = 0;
  /// Requests a checkpoint that has at least what is committed now. It begins when the memtable
  /// is flushed and the previous checkpoint is complete. The store also does this by itself.
  virtual void start_checkpoint() = 0;
  /// While held, no checkpoint begins, not even in close(): the log does not contain all that is
  /// applied. With StoreOptions::sync_full every commit is durable, so that must not happen.
  virtual void hold_checkpoints(bool is_held) = 0;
  /// Takes a last checkpoint and waits for it; before shutdown, on main. Nothing may be begun
  /// afterwards.
  virtual void close() = 0;

  struct Usage {
    std::uint64_t data_bytes = 0;  ///< Pages in use × page size, and the memtables' growth.
    std::uint64_t file_bytes = 0;
    std::uint64_t disk_free_bytes = 0;  ///< Of the file system.
  };
  /// Main.
  virtual Usage usage() const = 0;
};

class GenerationBuilder;
struct OpenGeneration;

/// What snapshots and threads need of a store besides: the whole of a state, and another in its
/// place.
class GenerationStore : public Store {
 public:
  /// A reader with a pool of its own, for a busy thread. Call it on main.
  virtual std::unique_ptr<Reader> make_thread_reader() = 0;

  /// A committed state that any one thread may read and let go of, and which may live up to ten
  /// seconds: what a snapshot is written from. Main.
  struct Frozen {
    ReadSnapshot snapshot;
    AppliedPosition applied;
    /// It reads through `snapshot`, and takes too long for a loop.
    std::function<StateSums()> sums = {};
  };
  virtual Frozen freeze() = 0;

  /// The snapshot that the state was made of, as long as nothing was applied since.
  virtual std::optional<Origin> origin() const = 0;
  /// What to build another generation with (daemon/core/store/generation_builder.h), one at a time.
  /// Any thread.
  virtual Result<std::unique_ptr<GenerationBuilder>> begin_generation() = 0;
  /// The finished generation takes the place of the one that counts, for everybody who opens a
  /// snapshot from now on. Nothing was committed since its building began that it lacks. Main.
  virtual void adopt(OpenGeneration generation) = 0;
};

}  // namespace conclave::daemon
