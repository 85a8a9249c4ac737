#pragma once

/// The state on disk: one LMDB environment per generation, committed without syncing, and made
/// durable by checkpoints. After a start the log replays what the last checkpoint does not hold.
///
/// Threads: begin() and the write transaction belong to main; every other loop reads through its
/// own make_thread_reader(); write-out and syncs run on the checkpoint thread that the store owns.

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
  // A checkpoint begins at the first of these limits, or when the write buffer is full.
  std::uint64_t checkpoint_bytes = 16 << 20;  ///< Of rows written to LMDB directly.
  std::uint32_t checkpoint_ms = 1000;         ///< Age of the oldest change; 0 = no limit.
  Nanos replay_max = Nanos::max();  ///< Time spent in batches, which a start would spend again.
  /// Not 0: batches share one LMDB transaction, which is committed when a checkpoint begins,
  /// somebody opens a lasting snapshot, or this many bytes of rows were written. A page that
  /// several batches change is then written once.
  std::uint64_t shared_commit_bytes = 0;
  /// The first key bytes of the tables whose rewrites wait in the write buffer (write_buffer.h)
  /// until the next checkpoint. Requires shared commits.
  std::string buffered_tables = {};
  std::uint64_t write_buffer_bytes = 32 << 20;
  std::size_t flush_slice_rows = 1024;  ///< Buffered rows written to LMDB between two batches.
  /// Where write-out and syncs run; empty = a thread that the store owns. The crash explorer steps
  /// them by hand.
  std::function<void(std::function<void()>)> worker;

  /// Buffers those tables, and makes checkpoints as rare as a quick restart allows.
  void buffer_rewrites_of(std::string tables) {
    buffered_tables = std::move(tables);
    checkpoint_bytes = 64 << 20;
    checkpoint_ms = 60'000;
    replay_max = std::chrono::milliseconds(800);
  }
};

/// What the state has applied: written in the same LMDB transaction as its effects.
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

/// A read-only view of one committed state. Lives at most 100 ms and never across a network write,
/// because an old reader keeps LMDB from reusing pages. Move-only; used on the loop that opened it.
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

/// A loop's door to the state: keeps reset read transactions for reuse.
class Reader {
 public:
  virtual ~Reader() = default;
  /// The state as it is now, for this turn of the loop: on the main thread, no batch may begin
  /// before it ends. So no coroutine waits while it has one. Ends the process if all reader slots
  /// are taken.
  virtual ReadSnapshot open() = 0;
  /// The same for longer, and for another thread.
  virtual ReadSnapshot open_lasting() { return open(); }
};

/// The write transaction of one apply batch.
class WriteBatch {
 public:
  virtual ~WriteBatch() = default;
  virtual Rows& rows() = 0;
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
  /// At most one batch at a time; destroying it uncommitted drops its changes (with
  /// shared_commit_bytes, batches must be committed).
  virtual std::unique_ptr<WriteBatch> begin() = 0;
  /// For the main thread; its snapshots look into the write transaction. The reader keeps the
  /// environment open for as long as it lives; it opens nothing once the store is gone.
  virtual std::unique_ptr<Reader> make_reader() = 0;

  /// Called on main after each durable checkpoint with the applied index it holds; the log may be
  /// cut up to there.
  virtual void on_checkpoint(std::function<void(AppliedPosition)> done) = 0;
  /// Requests a checkpoint that has at least what is committed now. It begins when the write buffer
  /// is flushed and the previous checkpoint is complete. The store also does this by itself.
  virtual void start_checkpoint() = 0;
  /// While held, no checkpoint begins, not even in close(): the log does not contain all that is
  /// applied. With StoreOptions::sync_full every commit is durable, so that must not happen.
  virtual void hold_checkpoints(bool is_held) = 0;
  /// Takes a last checkpoint and waits for it; before shutdown, on main. Nothing may be begun
  /// afterwards.
  virtual void close() = 0;

  struct Usage {
    std::uint64_t data_bytes = 0;  ///< Pages in use × page size, and buffered growth.
    std::uint64_t file_bytes = 0;
    std::uint64_t disk_free_bytes = 0;  ///< Of the file system.
    std::uint64_t rows = 0;
    std::uint64_t state_hash = 0;  ///< Order-free sum over all rows.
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
  /// Call it on main. The reader is for any one other loop. Its snapshots show every committed
  /// batch, and never wait for main. From then on, the store also keeps the rows that LMDB has not
  /// committed yet in memory (threads/uncommitted.h).
  virtual std::unique_ptr<Reader> make_thread_reader() = 0;

  /// A committed state that any one thread may read and let go of, and which may live up to ten
  /// seconds: what a snapshot is written from. Main.
  struct Frozen {
    ReadSnapshot snapshot;
    AppliedPosition applied;
    std::uint64_t rows = 0;
    std::uint64_t state_hash = 0;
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
