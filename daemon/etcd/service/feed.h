#pragma once

/// Tells the watchers of one loop which revisions concern them. It reads each new entry of the log
/// once, and only marks the watchers whose range has the key. They read their events themselves, as
/// fast as their clients take them, so a slow watcher costs no memory and holds up no other.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/store/store.h"
#include "daemon/tables/etcd/keyspace.h"

namespace conclave::daemon::etcd {

class Feed;

/// A range of keys, and a position in the log.
class Subscription {
 public:
  /// `start`: the first revision of interest; 0 = the next one. `on_due` is called when is_due()
  /// becomes true, possibly at once. It must not create or destroy subscriptions.
  Subscription(Feed& feed, Interval keys, std::int64_t start, std::function<void()> on_due);
  ~Subscription();
  Subscription(const Subscription&) = delete;
  Subscription& operator=(const Subscription&) = delete;

  Interval keys() const { return {key_, end_}; }
  /// True if there may be events from from() to the end of revision through(). There are no others
  /// up to Feed::revision().
  bool is_due() const { return through_ >= from_.revision; }
  Place from() const { return from_; }
  std::int64_t through() const { return through_; }
  /// The events before `place` were read.
  void advance(Place place);

 private:
  friend class Feed;
  using Index = std::multimap<std::string_view, Subscription*>;

  void mark(std::int64_t first, std::int64_t last);

  Feed& feed_;
  const std::string key_;
  const std::string end_;
  const std::function<void()> on_due_;
  Place from_;
  std::int64_t through_ = 0;
  /// Null after the feed's end. Coroutine frames may outlive it.
  const std::weak_ptr<const bool> is_feed_alive_;
  Index::iterator place_;
};

class Feed {
 public:
  /// All references outlive this object.
  Feed(Loop& loop, Reader& reader, Gauge& watchers)
      : loop_(loop), reader_(reader), watchers_(watchers) {}

  /// Call it after each change to the keyspace.
  void read_soon();
  /// All subscriptions know of their events up to this revision.
  std::int64_t revision() const { return next_.revision - 1; }

 private:
  friend class Subscription;

  void add(Subscription& subscription, std::int64_t start);
  void remove(Subscription& subscription);
  void read_slice();
  void mark_all_with(std::string_view key, std::int64_t revision);

  Loop& loop_;
  Reader& reader_;
  Gauge& watchers_;
  Subscription::Index by_prefix_;  ///< By what all keys of the range begin with.
  std::map<std::size_t, std::size_t> prefix_lengths_;  ///< How many prefixes have each length.
  Place next_;
  bool is_reading_ = false;
  const std::shared_ptr<const bool> is_alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::daemon::etcd
