#include "daemon/core/store/current_environment.h"

#include <lmdb.h>

#include <vector>

#include "base/run/log.h"
#include "daemon/core/store/lmdb_rows.h"
#include "daemon/core/store/uncommitted.h"

namespace conclave::daemon {

/// One reader's snapshots that are not in use. Those in use share it, and may outlive the reader.
class SnapshotPool {
 public:
  explicit SnapshotPool(std::shared_ptr<Environment> environment)
      : environment_(std::move(environment)) {}

  /// An idle snapshot, or else the environment for a new one. Neither, once the pool is retired.
  std::pair<std::unique_ptr<ReadSnapshot::Impl>, std::shared_ptr<Environment>> take() {
    const std::lock_guard lock(mutex_);
    if (idle_.empty()) return {nullptr, environment_};
    auto snapshot = std::move(idle_.back());
    idle_.pop_back();
    return {std::move(snapshot), nullptr};
  }
  void give_back(std::unique_ptr<ReadSnapshot::Impl> snapshot) {
    const std::lock_guard lock(mutex_);
    if (environment_) idle_.push_back(std::move(snapshot));
  }
  /// Any thread.
  void retire() {
    const std::lock_guard lock(mutex_);
    idle_.clear();
    environment_.reset();
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<Environment> environment_;
  std::vector<std::unique_ptr<ReadSnapshot::Impl>> idle_;
};

namespace {

class Snapshot final : public ReadSnapshot::Impl {
 public:
  explicit Snapshot(const std::shared_ptr<Environment>& environment)
      : environment_(environment), txn_(environment->begin_read()), rows_(*environment, txn_) {}
  ~Snapshot() override {
    rows_.reading().close_cursors();
    mdb_txn_abort(txn_);
  }
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;

  /// In use from here to end().
  void begin(std::shared_ptr<SnapshotPool> pool) { pool_ = std::move(pool); }

  void renew() {
    if (const int code = mdb_txn_renew(txn_); code != 0) {
      die("store",
          fail_lmdb("renew a read transaction", environment_->directory(), code).error().message);
    }
    rows_.reading().outdate_cursors();
    rows_.reading().begin_read_ahead();
  }

  CommitId commit() const { return {environment_.get(), mdb_txn_id(txn_)}; }
  const ReadRows& rows() const override { return rows_; }
  AppliedPosition applied() const override { return rows_.reading().position().applied; }

  void end(std::unique_ptr<ReadSnapshot::Impl> self) override {
    if (!pool_) return self.reset();
    rows_.reading().forget_assembled();
    mdb_txn_reset(txn_);
    const std::shared_ptr<SnapshotPool> pool = std::move(pool_);
    pool->give_back(std::move(self));
  }

 private:
  std::shared_ptr<Environment> environment_;
  MDB_txn* txn_;
  LmdbReadRows rows_;
  std::shared_ptr<SnapshotPool> pool_;
};

class LmdbReader final : public Reader {
 public:
  LmdbReader(std::shared_ptr<CurrentEnvironment> current,
             std::shared_ptr<const Uncommitted> uncommitted)
      : current_(std::move(current)), uncommitted_(std::move(uncommitted)) {}

  ReadSnapshot open() override {
    for (;;) {
      std::unique_ptr<ReadSnapshot::Impl> impl = open_committed();
      const CommitId commit = static_cast<Snapshot&>(*impl).commit();
      ReadSnapshot committed(std::move(impl));
      if (uncommitted_ == nullptr) return committed;
      std::shared_ptr<const UncommittedLayer> layer = uncommitted_->find(commit, layer_);
      if (layer != nullptr) return with_layer(std::move(committed), std::move(layer));
    }
  }

 private:
  std::unique_ptr<ReadSnapshot::Impl> open_committed() {
    for (;; pool_ = current_->make_pool()) {
      if (!pool_) continue;
      auto [impl, environment] = pool_->take();
      if (impl) {
        static_cast<Snapshot&>(*impl).renew();
      } else if (environment) {
        impl = std::make_unique<Snapshot>(environment);
      } else {
        continue;
      }
      static_cast<Snapshot&>(*impl).begin(pool_);
      return std::move(impl);
    }
  }

  const std::shared_ptr<CurrentEnvironment> current_;
  const std::shared_ptr<const Uncommitted> uncommitted_;
  std::shared_ptr<SnapshotPool> pool_;           ///< Made by the first open().
  std::weak_ptr<const UncommittedLayer> layer_;  ///< See Uncommitted::find().
};

}  // namespace

std::shared_ptr<SnapshotPool> CurrentEnvironment::make_pool() {
  const std::lock_guard lock(mutex_);
  std::erase_if(pools_, [](const auto& pool) { return pool.expired(); });
  auto pool = std::make_shared<SnapshotPool>(environment_);
  pools_.push_back(pool);
  return pool;
}

void CurrentEnvironment::replace(std::shared_ptr<Environment> environment) {
  const std::lock_guard lock(mutex_);
  environment_.swap(environment);  // The old one is let go of outside the lock.
  for (const auto& one : std::exchange(pools_, {})) {
    if (const auto pool = one.lock()) pool->retire();
  }
}

ReadSnapshot open_detached(const std::shared_ptr<Environment>& environment) {
  return ReadSnapshot(std::make_unique<Snapshot>(environment));
}

std::unique_ptr<Reader> make_lmdb_reader(std::shared_ptr<CurrentEnvironment> current,
                                         std::shared_ptr<const Uncommitted> uncommitted) {
  return std::make_unique<LmdbReader>(std::move(current), std::move(uncommitted));
}

}  // namespace conclave::daemon
