#include "daemon/core/store/uncommitted.h"

#include <lmdb.h>

#include <utility>

namespace conclave::daemon {
namespace {

/// A scan skips so many erased rows in a few milliseconds.
constexpr std::size_t recent_erasures_max = 32 << 10;

class LayeredSnapshot final : public ReadSnapshot::Impl, ReadRows {
 public:
  LayeredSnapshot(ReadSnapshot committed, std::shared_ptr<const UncommittedLayer> layer)
      : layer_(std::move(layer)),
        // The pointer owns nothing, which saves a count that all threads would write to.
        below_(with_buffer(std::move(committed), {std::shared_ptr<void>(), layer_->buffer.get()})),
        mark_(layer_->rows.newest()) {}

  const ReadRows& rows() const override { return *this; }
  AppliedPosition applied() const override { return mark_.applied; }

 private:
  std::optional<std::string_view> get(std::string_view key) const override {
    return layer_->rows.get(mark_, below_.rows(), key);
  }
  void scan(std::string_view from, Visitor visit) const override {
    layer_->rows.scan(mark_, below_.rows(), "", from, visit);
  }
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override {
    layer_->rows.scan(mark_, below_.rows(), prefix, from, visit);
  }

  const std::shared_ptr<const UncommittedLayer> layer_;
  const ReadSnapshot below_;
  const RecentRows::Mark mark_;
};

}  // namespace

CommitId latest_commit(const Environment& environment) {
  MDB_envinfo info{};
  mdb_env_info(environment.handle(), &info);
  return {&environment, info.me_last_txnid};
}

ReadSnapshot with_layer(ReadSnapshot committed, std::shared_ptr<const UncommittedLayer> layer) {
  return ReadSnapshot(std::make_unique<LayeredSnapshot>(std::move(committed), std::move(layer)));
}

bool Uncommitted::is_full(std::size_t bytes_max) const {
  return is_on() && (latest_->rows.memory_bytes() >= bytes_max ||
                     latest_->rows.erasures() >= recent_erasures_max);
}

void Uncommitted::advance(CommitId commit, WriteBuffer& buffer, AppliedPosition applied,
                          FunctionRef<void()> show) {
  auto layer = std::make_shared<UncommittedLayer>(commit, buffer, applied);
  {
    const std::lock_guard lock(mutex_);
    previous_ = std::exchange(latest_, std::move(layer));
    if (previous_ != nullptr) previous_->is_latest = false;
  }
  show();
  const std::lock_guard lock(mutex_);
  layer.swap(previous_);  // It is freed outside the lock.
}

std::shared_ptr<const UncommittedLayer> Uncommitted::find(
    CommitId commit, std::weak_ptr<const UncommittedLayer>& last) const {
  // Orders LMDB's copy of the meta page before the check that no commit has overtaken it.
  std::atomic_thread_fence(std::memory_order_acquire);
  std::shared_ptr<const UncommittedLayer> layer = last.lock();
  if (layer != nullptr && layer->commit == commit && layer->is_latest) return layer;
  const std::lock_guard lock(mutex_);
  layer = latest_->commit == commit ? latest_ : previous_;
  if (layer == nullptr || layer->commit != commit) return nullptr;
  last = layer;
  return layer;
}

}  // namespace conclave::daemon
