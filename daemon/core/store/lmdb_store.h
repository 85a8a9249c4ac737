#pragma once

/// The store over LMDB. Internal to daemon/core/store: Store::open() makes it. Main thread.

#include <atomic>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <vector>

#include "base/core/assert.h"
#include "base/run/file.h"
#include "daemon/core/store/checkpoint_pace.h"
#include "daemon/core/store/checkpointer.h"
#include "daemon/core/store/current_environment.h"
#include "daemon/core/store/generation.h"
#include "daemon/core/store/generation_builder.h"
#include "daemon/core/store/online_copy.h"
#include "daemon/core/store/step_thread.h"
#include "daemon/core/store/store.h"
#include "daemon/core/store/store_transaction.h"

namespace conclave::daemon {

class LmdbStore final : public GenerationStore, public CopyingStore {
 public:
  LmdbStore(const StoreOptions& options, Loop& main, Metrics& metrics, Descriptor lock,
            OpenGeneration open);
  ~LmdbStore() override;

  AppliedPosition applied() const override { return position_.applied; }
  std::unique_ptr<WriteBatch> begin() override;
  std::unique_ptr<Reader> make_reader() override;
  std::unique_ptr<Reader> make_thread_reader() override;

  void on_checkpoint(std::function<void(AppliedPosition)> done) override {
    on_checkpoint_ = std::move(done);
  }
  void start_checkpoint() override {
    is_checkpoint_wanted_ = true;
    advance_checkpoint();
  }
  void hold_checkpoints(bool is_held) override {
    CONCLAVE_ASSERT(!is_held || !options_.sync_full);
    if (std::exchange(are_checkpoints_held_, is_held) && !is_held) advance_checkpoint();
  }
  Frozen freeze() override;
  std::optional<Origin> origin() const override {
    return origin_ && origin_->applied == position_.applied ? origin_ : std::nullopt;
  }
  Result<std::unique_ptr<GenerationBuilder>> begin_generation() override {
    return GenerationBuilder::begin(options_, generation_ + 1);
  }
  void adopt(OpenGeneration generation) override;

  void close() override;
  Usage usage() const override;

  CopySource next_source() override { return tracking_.next_source(freeze(), origin()); }
  const ChangedKeys& changed_keys() const override { return tracking_.changed; }
  bool is_logged() const override { return !are_checkpoints_held_; }
  void keep_log() override { tracking_.keeps_log = true; }
  void switch_to(OnlineCopy& copy) override;
  void abandon_copy() override { tracking_ = {}; }

 private:
  class Batch;
  class MainReader;
  using Transaction = StoreTransaction;

  Transaction& open_transaction();
  void batch_committed();
  void finish_transaction();
  void show_commit(CommitId commit, FunctionRef<void()> show);
  ReadSnapshot with_buffered_rows(ReadSnapshot stored);
  void advance_checkpoint();
  void flush_slice();
  void arm_timer();
  std::unique_ptr<Checkpointer> make_checkpointer(OpenGeneration& open);
  void bury_retired();

  const StoreOptions options_;
  const Descriptor lock_;
  Loop& main_;
  Metrics& metrics_;
  std::shared_ptr<Environment> environment_;
  const std::shared_ptr<CurrentEnvironment> current_;  ///< The same, for readers.
  std::atomic<std::uint64_t> generation_;
  std::optional<Origin> origin_;
  Position position_;
  /// LMDB's commits lack these rows, so a checkpoint may begin only while it is empty.
  WriteBuffer buffer_;
  const std::shared_ptr<Uncommitted> uncommitted_ = std::make_shared<Uncommitted>();
  std::size_t buffered_after_slice_ = 0;  ///< Rows; 0 = no flush is under way.
  CopyTracking tracking_;
  std::unique_ptr<Transaction> transaction_;
  bool batch_open_ = false;
  bool closed_ = false;

  CheckpointPace pace_{options_};
  bool is_checkpoint_wanted_ = false;
  bool are_checkpoints_held_ = false;
  bool is_slice_posted_ = false;
  std::function<void(AppliedPosition)> on_checkpoint_;
  Nanos last_write_out_{};
  bool timer_armed_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  boost::asio::basic_waitable_timer<std::chrono::steady_clock,
                                    boost::asio::wait_traits<std::chrono::steady_clock>, Executor>
      timer_;

  StepThread worker_;
  std::unique_ptr<Checkpointer> checkpointer_;
  std::vector<std::unique_ptr<Checkpointer>> retired_;  ///< With a step under way.
  Histogram& commit_duration_;
};

}  // namespace conclave::daemon
