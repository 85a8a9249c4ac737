#pragma once

/// The disk side of one server: log and store as in production, with a small state machine. The
/// steps of the wal thread and the checkpoint thread are taken one at a time, in an order that
/// depends on a seed.

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/rng.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/core/snapshot/snapshots.h"
#include "daemon/core/store/memory_rows.h"
#include "daemon/core/store/store.h"
#include "raft/wal/wal.h"

namespace conclave::crash {

/// The content and effect of each entry depend only on seed and index, so that every prefix of the
/// log has exactly one correct state.
std::string command_payload(std::uint64_t seed, std::uint64_t index);
void apply_command(std::uint64_t seed, std::uint64_t index, daemon::Rows& rows);

/// The right state after each index.
class Expected {
 public:
  explicit Expected(std::uint64_t seed) : seed_(seed) {}
  /// State hash after entries 1 to `index`.
  std::uint64_t hash_at(std::uint64_t index);
  /// The snapshot that another server would send at `index`.
  std::string snapshot_at(std::uint64_t index);

 private:
  std::uint64_t seed_;
  daemon::MemoryRows rows_;
  std::vector<std::uint64_t> hashes_{0};
};

class Machine {
 public:
  /// `split_apply`: a deliberate mistake, applied position and effects in two transactions.
  Machine(std::string directory, std::uint64_t seed, Rng rng, bool split_apply = false);
  ~Machine();

  /// Starts as in production: opens the store and the log, and replays. Then compares the state
  /// with the expected one. The error says what is missing, applied twice or applied partly.
  Result<void> start(Expected& expected);
  /// Writes a batch of entries, waits until it is durable while everything else goes on, and
  /// applies it.
  void write_batch();
  /// Begins a batch and leaves it somewhere on its way.
  void leave_batch_unfinished();
  /// Receives a snapshot of a later index, puts it in the place of the state, and lets the log
  /// begin after it; `steps_max`: is left where it is after so many steps.
  void install_snapshot(Expected& expected, std::uint64_t steps_max = ~0ull);
  /// Compares every row with what it should be.
  Result<void> verify(Expected& expected);

  std::uint64_t last_index() const { return last_index_; }
  std::uint64_t applied_index() const { return store_->applied().index; }
  /// The log was there at start().
  bool found_log() const { return found_log_; }
  bool has_opened_log() const { return wal_ != nullptr; }
  bool doubts_log() const { return doubts_log_; }

 private:
  using Jobs = std::deque<std::function<void()>>;

  void begin_batch(bool& durable);
  void apply(const std::vector<raft::Entry>& entries);
  void commit(const std::vector<raft::Entry>& entries);
  bool receive(const raft::SnapshotMeta& snapshot, const std::string& bytes);
  /// False when the steps were used up first.
  bool step_until(const bool& done);
  void random_step();
  static bool run_one(Jobs& jobs);

  const std::string directory_;
  const std::uint64_t seed_;
  Rng rng_;
  const bool split_apply_;

  Jobs wal_jobs_;
  Jobs store_jobs_;
  Jobs snapshot_jobs_;
  Metrics metrics_;
  Loop main_{"main"};
  std::unique_ptr<daemon::GenerationStore> store_;
  std::unique_ptr<raft::Wal> wal_;
  std::unique_ptr<daemon::Snapshots> snapshots_;
  std::vector<raft::Entry> batch_;
  std::uint64_t last_index_ = 0;
  std::uint64_t steps_left_ = 0;  ///< Of step_until().
  bool found_log_ = false;
  bool doubts_log_ = false;
};

}  // namespace conclave::crash
