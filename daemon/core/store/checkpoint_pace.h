#pragma once

/// Decides when the next checkpoint is due, apart from the limit of age, which is a timer.

#include <algorithm>
#include <cstdint>

#include "daemon/core/store/environment.h"
#include "daemon/core/store/store.h"
#include "daemon/core/store/write_buffer.h"

namespace conclave::daemon {

class CheckpointPace {
 public:
  /// `options` outlive this object.
  explicit CheckpointPace(const StoreOptions& options) : options_(options) {}

  void batch_took(Nanos time) { replay_time_ += time; }
  void committed(std::uint64_t row_bytes) {
    bytes_ += row_bytes + (options_.buffered_tables.empty() ? position_bytes : rare_commit_bytes);
  }
  /// LMDB reuses no page until the next checkpoint, so the file may grow by all that is written
  /// until then. That may take an eighth of the free space.
  void set_free_disk_bytes(std::uint64_t bytes) { growth_max_ = std::max(growth_min, bytes / 8); }
  void checkpoint_began() {
    bytes_ = 0;
    replay_time_ = {};
  }

  bool has_commits() const { return bytes_ > 0; }
  bool is_full(const WriteBuffer& buffer) const {
    return buffer.memory_bytes() >= options_.write_buffer_bytes;
  }
  bool is_due(const WriteBuffer& buffer) const {
    const std::uint64_t growth = bytes_ + buffer.size() * lmdb_page_bytes;
    return bytes_ >= options_.checkpoint_bytes || replay_time_ >= options_.replay_max ||
           is_full(buffer) || (!options_.buffered_tables.empty() && growth >= growth_max_);
  }

 private:
  /// Counted for each commit, so that entries without effect reach a checkpoint too.
  static constexpr std::uint64_t position_bytes = 64;
  /// With rare checkpoints, the pages that every commit copies add up: branches and the free list.
  static constexpr std::uint64_t rare_commit_bytes = 32 << 10;
  static constexpr std::uint64_t growth_min = 16 << 20;

  const StoreOptions& options_;
  // Since the last checkpoint began:
  std::uint64_t bytes_ = 0;
  Nanos replay_time_{};
  std::uint64_t growth_max_ = growth_min;
};

}  // namespace conclave::daemon
