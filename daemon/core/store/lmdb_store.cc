#include "daemon/core/store/lmdb_store.h"

#include <lmdb.h>

#include <algorithm>
#include <chrono>

#include "base/core/assert.h"
#include "base/run/clock.h"
#include "base/run/log.h"

namespace conclave::daemon {
namespace {

/// How often dirty pages are handed to the disk between checkpoints: the sync of a checkpoint then
/// finds little left to do, and delays commits by 5 ms at worst instead of 380 ms.
constexpr Nanos write_out_every = std::chrono::milliseconds(50);

/// Bounds a flush slice of large rows.
constexpr std::size_t flush_slice_bytes = 1 << 20;

/// The recent rows also hold buffered rewrites and their own overhead. At this multiple of
/// shared_commit_bytes they rarely cause a commit that would not happen without them.
constexpr std::size_t recent_bytes_factor = 4;

/// Fills in `data_bytes` and `file_bytes`, as `txn` sees them.
Store::Usage page_usage(const Environment& environment, MDB_txn* txn) {
  Store::Usage usage;
  for (const unsigned database : {environment.rows(), environment.chunks(), environment.meta()}) {
    MDB_stat stat{};
    if (mdb_stat(txn, database, &stat) == 0) {
      usage.data_bytes += (stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages) *
                          std::uint64_t{stat.ms_psize};
    }
  }
  MDB_envinfo info{};
  mdb_env_info(environment.handle(), &info);
  usage.file_bytes = (info.me_last_pgno + 1) * lmdb_page_bytes;
  return usage;
}

}  // namespace

LmdbStore::LmdbStore(const StoreOptions& options, Loop& main, Metrics& metrics, Descriptor lock,
                     OpenGeneration open)
    : options_(options),
      lock_(std::move(lock)),
      main_(main),
      metrics_(metrics),
      environment_(open.environment),
      current_(std::make_shared<CurrentEnvironment>(open.environment)),
      generation_(open.number),
      origin_(open.origin),
      position_(open.position),
      timer_(main.context()),
      worker_("checkpoint", options.worker),
      checkpointer_(make_checkpointer(open)),
      commit_duration_(
          metrics.histogram("consul.store.commit", "Time of an LMDB commit without sync")) {
  CONCLAVE_ASSERT(options.buffered_tables.empty() ||
                  (options.shared_commit_bytes != 0 && !options.sync_full));
}

LmdbStore::~LmdbStore() {
  *alive_ = false;
  worker_.stop();
}

std::unique_ptr<Checkpointer> LmdbStore::make_checkpointer(OpenGeneration& open) {
  auto checkpointer = std::make_unique<Checkpointer>(
      options_.sync_full, [this](std::function<void()> step) { worker_.post(std::move(step)); },
      main_, metrics_, open);
  checkpointer->done = [this](AppliedPosition held) {
    if (on_checkpoint_ && tracking_.may_cut_log(held)) on_checkpoint_(held);
    advance_checkpoint();
  };
  return checkpointer;
}

class LmdbStore::Batch final : public WriteBatch {
 public:
  explicit Batch(LmdbStore& store) : store_(store) { store_.batch_open_ = true; }
  ~Batch() override {
    store_.batch_open_ = false;
    if (committed_) return;
    CONCLAVE_ASSERT_WHY(!store_.transaction_->has_batches &&
                            store_.options_.buffered_tables.empty() &&
                            !store_.uncommitted_->is_on(),
                        "a batch that shares its transaction with others is committed");
    store_.transaction_.reset();
  }
  Batch(const Batch&) = delete;
  Batch& operator=(const Batch&) = delete;

  Rows& rows() override {
    if (store_.tracking_.is_on) return store_.transaction_->tracked;
    return store_.transaction_->held;
  }

  void commit(AppliedPosition applied) override {
    CONCLAVE_ASSERT_WHY(!committed_, "a batch is committed once");
    CONCLAVE_ASSERT_WHY(applied.index >= store_.position_.applied.index,
                        "the applied index never goes back");
    committed_ = true;
    store_.position_.applied = applied;
    store_.pace_.batch_took(system_clock().boot_now() - began_);
    store_.batch_committed();
  }

 private:
  LmdbStore& store_;
  const Nanos began_ = system_clock().boot_now();
  bool committed_ = false;
};

/// With shared commits.
class LmdbStore::MainReader final : public Reader {
 public:
  explicit MainReader(LmdbStore& store)
      : store_(store), alive_(store.alive_), committed_(make_lmdb_reader(store.current_)) {}

  ReadSnapshot open() override {
    check();
    if (store_.transaction_)
      return ReadSnapshot(
          std::make_unique<UncommittedSnapshot>(*store_.transaction_, store_.applied()));
    if (store_.buffer_.empty()) return committed_->open();
    // Not frozen: the snapshot ends before the buffer changes.
    return with_buffer(committed_->open(), {std::shared_ptr<void>(), &store_.buffer_});
  }
  ReadSnapshot open_lasting() override {
    check();
    store_.finish_transaction();
    return store_.with_buffered_rows(committed_->open());
  }

 private:
  void check() const {
    CONCLAVE_ASSERT_WHY(*alive_, "the store outlives those who read it");
    CONCLAVE_ASSERT_WHY(!store_.batch_open_, "nobody reads inside a batch");
  }

  LmdbStore& store_;
  const std::shared_ptr<const bool> alive_;
  const std::unique_ptr<Reader> committed_;
};

std::unique_ptr<WriteBatch> LmdbStore::begin() {
  CONCLAVE_ASSERT_WHY(!batch_open_, "LMDB has one write transaction at a time");
  CONCLAVE_ASSERT_WHY(!transaction_ || transaction_->snapshots == 0,
                      "a read snapshot must end in the loop iteration that opened it");
  CONCLAVE_ASSERT(!closed_);
  open_transaction();
  return std::make_unique<Batch>(*this);
}

LmdbStore::Transaction& LmdbStore::open_transaction() {
  if (!transaction_) {
    MDB_txn* txn = nullptr;
    if (const int code = mdb_txn_begin(environment_->handle(), nullptr, 0, &txn); code != 0) {
      die("store",
          fail_lmdb("begin a write transaction", environment_->directory(), code).error().message);
    }
    transaction_ =
        std::make_unique<Transaction>(*environment_, txn, position_, buffer_,
                                      options_.buffered_tables, *uncommitted_, tracking_.changed);
  }
  return *transaction_;
}

ReadSnapshot LmdbStore::with_buffered_rows(ReadSnapshot stored) {
  if (buffer_.empty()) return stored;
  return with_buffer(std::move(stored), buffer_.freeze());
}

std::unique_ptr<Reader> LmdbStore::make_reader() {
  if (options_.shared_commit_bytes == 0) return make_lmdb_reader(current_);
  return std::make_unique<MainReader>(*this);
}

std::unique_ptr<Reader> LmdbStore::make_thread_reader() {
  if (options_.shared_commit_bytes == 0) return make_lmdb_reader(current_);
  if (!uncommitted_->is_on()) {
    finish_transaction();
    uncommitted_->advance(latest_commit(*environment_), buffer_, position_.applied, [] {});
  }
  return make_lmdb_reader(current_, uncommitted_);
}

/// `show` makes LMDB show the commit to new read transactions.
void LmdbStore::show_commit(CommitId commit, FunctionRef<void()> show) {
  if (!uncommitted_->is_on()) return show();
  uncommitted_->advance(commit, buffer_, position_.applied, show);
}

void LmdbStore::batch_committed() {
  transaction_->has_batches = true;
  batch_open_ = false;
  arm_timer();
  if (uncommitted_->is_on()) {
    transaction_->held.flush();
    uncommitted_->rows().publish(position_.applied);
  }
  if (transaction_->rows.bytes_written() >= options_.shared_commit_bytes ||
      uncommitted_->is_full(recent_bytes_factor * options_.shared_commit_bytes)) {
    finish_transaction();
  }
  if (pace_.is_due(buffer_)) is_checkpoint_wanted_ = true;
  advance_checkpoint();
}

/// Makes what batches wrote visible to lasting snapshots and to the next checkpoint.
void LmdbStore::finish_transaction() {
  if (!transaction_) return;
  CONCLAVE_ASSERT_WHY(!batch_open_, "nobody takes a checkpoint inside a batch");
  CONCLAVE_ASSERT_WHY(transaction_->snapshots == 0,
                      "a read snapshot must end in the loop iteration that opened it");
  const std::unique_ptr<Transaction> ending = std::move(transaction_);
  const Nanos began = system_clock().boot_now();
  ending->held.flush();
  position_ = ending->rows.finish(position_.applied);
  show_commit({environment_.get(), mdb_txn_id(ending->txn)}, [&] {
    const int code = mdb_txn_commit(std::exchange(ending->txn, nullptr));
    if (code == 0) return;
    const auto error = fail_lmdb("commit the state", environment_->directory(), code);
    die("store", error.error().message +
                     "; this server stops; restart it when the disk has space and works again");
  });
  commit_duration_.observe(system_clock().boot_now() - began);
  pace_.committed(ending->rows.bytes_written());
  if (!options_.buffered_tables.empty())
    pace_.set_free_disk_bytes(free_disk_bytes(options_.directory).value_or(0));
  if (began - last_write_out_ >= write_out_every && !is_checkpoint_wanted_ && !closed_) {
    last_write_out_ = began;
    checkpointer_->start_write_out();
  }
}

/// One step towards a checkpoint that is wanted. Batches and reads run between the steps.
void LmdbStore::advance_checkpoint() {
  if (!is_checkpoint_wanted_ || closed_) return;
  const bool must_wait = checkpointer_->is_under_way() || are_checkpoints_held_;
  if (must_wait && !pace_.is_full(buffer_)) return;
  if (!Checkpointer::mutant.skips_write_buffer) flush_slice();
  finish_transaction();
  if (must_wait) return;
  if (buffer_.empty() || Checkpointer::mutant.skips_write_buffer) {
    is_checkpoint_wanted_ = false;
    pace_.checkpoint_began();
    checkpointer_->start();
  } else if (!std::exchange(is_slice_posted_, true)) {
    main_.post([this, alive = alive_] {
      if (!*alive) return;
      is_slice_posted_ = false;
      advance_checkpoint();
    });
  }
}

/// Flushes at least twice what was buffered since the last slice, so that the flush ends under any
/// load.
void LmdbStore::flush_slice() {
  if (buffer_.empty()) return;
  const std::size_t before = buffered_after_slice_ == 0 ? buffer_.size() : buffered_after_slice_;
  const std::size_t added = buffer_.size() - std::min(before, buffer_.size());
  LmdbRows& stored = open_transaction().rows;
  buffer_.flush(stored, 2 * added, SIZE_MAX);
  buffer_.flush(stored, options_.flush_slice_rows, flush_slice_bytes);
  buffered_after_slice_ = buffer_.size();
}

/// Armed by a commit and not again before it has fired: an idle server takes no checkpoints.
void LmdbStore::arm_timer() {
  if (timer_armed_ || options_.checkpoint_ms == 0) return;
  timer_armed_ = true;
  timer_.expires_after(std::chrono::milliseconds(options_.checkpoint_ms));
  timer_.async_wait([this, alive = alive_](const boost::system::error_code& error) {
    if (!*alive) return;
    timer_armed_ = false;
    if (error || closed_) return;
    if (transaction_ || pace_.has_commits()) start_checkpoint();
  });
}

void LmdbStore::close() {
  if (closed_) return;
  closed_ = true;
  if (!buffer_.empty()) buffer_.flush(open_transaction().rows, SIZE_MAX, SIZE_MAX);
  finish_transaction();
  timer_.cancel();
  worker_.stop();
  if (!are_checkpoints_held_) checkpointer_->close();
}

GenerationStore::Frozen LmdbStore::freeze() {
  finish_transaction();
  return {.snapshot = with_buffered_rows(open_detached(environment_)),
          .applied = position_.applied,
          .rows = position_.rows,
          .state_hash = position_.state_hash + buffer_.hash_change()};
}

void LmdbStore::adopt(OpenGeneration generation) {
  CONCLAVE_ASSERT_WHY(!batch_open_, "nothing is applied while a generation takes its place");
  CONCLAVE_ASSERT_WHY(generation.position.applied.index >= position_.applied.index,
                      "the applied index never goes back");
  CONCLAVE_ASSERT(!closed_);
  finish_transaction();
  environment_->remove_at_end();
  checkpointer_->retire();
  retired_.push_back(std::move(checkpointer_));

  environment_ = generation.environment;
  generation_ = generation.number;
  origin_ = generation.origin;
  position_ = generation.position;
  buffer_ = {};
  buffered_after_slice_ = 0;
  pace_.checkpoint_began();
  is_checkpoint_wanted_ = false;
  checkpointer_ = make_checkpointer(generation);
  show_commit(latest_commit(*environment_), [this] { current_->replace(environment_); });
  log_info("store", "switching to state generation {} ({} rows) at index {}", generation.number,
           position_.rows, position_.applied.index);
  bury_retired();
}

void LmdbStore::switch_to(OnlineCopy& copy) {
  const Result<bool> is_equal = copy.step(next_source());
  CONCLAVE_ASSERT(is_equal.has_value() && *is_equal);
  tracking_ = {};
  adopt(copy.take_generation());
  start_checkpoint();
}

/// When the worker has come to the end of what they gave it.
void LmdbStore::bury_retired() {
  worker_.post([this, alive = alive_] {
    main_.post([this, alive] {
      if (!*alive) return;
      std::erase_if(retired_, [](const auto& one) { return one->is_idle(); });
      if (!retired_.empty()) bury_retired();
    });
  });
}

Store::Usage LmdbStore::usage() const {
  MDB_txn* txn = transaction_ ? transaction_->txn : environment_->begin_read();
  Usage usage = page_usage(*environment_, txn);
  if (!transaction_) mdb_txn_abort(txn);
  usage.data_bytes += static_cast<std::uint64_t>(buffer_.bytes_change());  // May be negative.
  usage.rows = position_.rows;
  usage.state_hash = position_.state_hash + buffer_.hash_change();
  usage.disk_free_bytes = free_disk_bytes(options_.directory).value_or(0);
  return usage;
}

Result<std::unique_ptr<GenerationStore>> Store::open(const StoreOptions& options, Loop& main,
                                                     Metrics& metrics) {
  CONCLAVE_TRY(make_directories(options.directory));
  CONCLAVE_TRY_ASSIGN(Descriptor lock, lock_file(options.directory + "/lock"));
  Result<OpenGeneration> open = open_generation(options);
  if (!open) return fail("open the state", open.error());
  log_info("store", "state of {} rows opened at index {}, generation {}", open->position.rows,
           open->position.applied.index, open->number);
  return std::make_unique<LmdbStore>(options, main, metrics, std::move(lock), std::move(*open));
}

}  // namespace conclave::daemon
