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
#include "daemon/stream/event_text.h"
#include "daemon/stream/feed.h"
#include "daemon/stream/reading.h"
#include "daemon/stream/selection.h"

namespace conclave::daemon {

struct WatchOptions {
  Selection selection;
  StreamForm form = StreamForm::json;
  Detail detail = Detail::object;
  std::optional<StreamPosition> after;  ///< Nothing: he begins now.
  /// He gets everything as it is first, and again whenever changes are lost to him.
  bool has_snapshot = false;
  bool ends = false;  ///< When he has everything that there is.
  /// For an agent. If this server is cut off, the stream ends without an error event, so that the
  /// agent goes on at another server.
  bool is_relayed = false;
  /// Not zero: he gets the changes of so much time together, and the last one of each object only.
  Nanos every{};
  std::string identity;  ///< The same for those with the same selection, form and detail.
};

class Watcher final : public ChangeFeed::Listener {
 public:
  /// While nothing concerns him, he is told so often how far he has come.
  static constexpr Nanos bookmark_period = std::chrono::seconds(10);

  /// Requires: this server has applied everything that the requester may know of. `gaps` counts how
  /// often changes were lost.
  Watcher(AccessContext& context, std::shared_ptr<ChangeFeed> feed, Counter& gaps,
          Requester requester, WatchOptions options);
  ~Watcher() override;

  /// What comes next; "" = there is nothing now.
  std::string next();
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
  std::string next_of_snapshot();
  void take_news(const WatchFilter& filter, EventText& text);
  void read_on(const WatchFilter& filter, EventText& text);
  bool is_bookmark_due() const;
  void add_bookmark(EventText& text);
  std::string end_with(const Error& error);

  AccessContext& context_;
  const std::shared_ptr<ChangeFeed> feed_;
  Counter& gaps_;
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

}  // namespace conclave::daemon
