#pragma once

/// One who follows changes: what he gets next, whatever the protocol. Nothing here waits: when
/// there is nothing, he is told as soon as that changes.
///
///   [snapshot] → changes that he missed, from the state → changes as they happen, from the feed
///
/// On the loop of the context.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/core/duration.h"
#include "base/run/metrics.h"
#include "daemon/access/context.h"
#include "daemon/access/evaluation.h"
#include "daemon/access/requester.h"
#include "daemon/stream/event_batch.h"
#include "daemon/stream/feed.h"
#include "daemon/stream/reading.h"
#include "daemon/stream/selection.h"

namespace conclave::daemon {

/// Encodes the selected objects (visit_selected() in reading.h) and returns the revision of the
/// rows. May run on another thread.
using SnapshotEncoder = std::function<std::uint64_t(
    const PermittedRows& rows, const Selection& selection, ListOutput& output)>;

struct WatchOptions {
  Selection selection;
  Detail detail = Detail::object;
  std::optional<StreamPosition> after = std::nullopt;  ///< nullopt: begin now.
  bool ends = false;                                   ///< End when the watcher has caught up.
  /// Not zero: deliver once in each such period, and only the last change of each object.
  Nanos every{};
  /// Set: send a snapshot first, unless `after` is set, and again after each gap.
  SnapshotEncoder write_snapshot = nullptr;
  std::string snapshot_identity = {};  ///< Equal for watchers that can share a snapshot.
};

class Watcher final : public ChangeFeed::Listener {
 public:
  /// While nothing concerns him, he is told so often how far he has come.
  static constexpr Nanos bookmark_period = std::chrono::seconds(10);

  /// Use begin_watch().
  Watcher(AccessContext& context, Requester requester, WatchOptions options);
  ~Watcher() override;

  /// Empty if there is nothing now.
  EventBatch next();
  /// Nothing comes after what next() has returned.
  bool is_over() const { return is_over_; }
  /// After next() has returned nothing: when to ask again. Zero: there is more to look at. Asking
  /// too early does no harm.
  Nanos patience() const;
  /// `told` is called when he need not wait for that any longer. It may call this object, and
  /// destroy it.
  void on_news(std::function<void()> told) { told_ = std::move(told); }

 private:
  class LargeSnapshot;

  void wake() override {
    has_news_ = true;
    if (told_) told_();
  }
  void begin_snapshot();
  EventBatch next_of_snapshot();
  void take_news(const WatchFilter& filter, EventBatch& batch);
  void read_on(const WatchFilter& filter, EventBatch& batch);
  bool is_bookmark_due() const;
  void add_bookmark(EventBatch& batch);
  EventBatch end_with(const Error& error);

  AccessContext& context_;
  const std::shared_ptr<ChangeFeed> feed_;
  const Requester requester_;
  const std::shared_ptr<const WatchOptions> options_;
  std::function<void()> told_;

  StreamPosition position_;   ///< He has everything up to here.
  bool has_all_ = false;      ///< And there was nothing more when he last asked.
  bool has_news_ = false;     ///< The feed has woken him since.
  std::uint64_t window_ = 0;  ///< With `every`: what he is being told goes up to here.
  Nanos next_window_at_{};
  bool is_over_ = false;
  bool is_bookmark_withheld_ = false;
  std::optional<Nanos> heard_at_;  ///< When he last got something after he had everything.

  bool needs_snapshot_;
  std::shared_ptr<const Evaluation> snapshot_;
  std::uint64_t sent_ = 0;                ///< Bytes of it.
  std::unique_ptr<LargeSnapshot> large_;  ///< While it is made elsewhere.
};

/// Waits until this server is current enough, and checks the requester's token.
Task<Result<std::unique_ptr<Watcher>>> begin_watch(AccessContext* context, Requester requester,
                                                   WatchOptions options);

}  // namespace conclave::daemon
