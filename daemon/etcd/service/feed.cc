#include "daemon/etcd/service/feed.h"

#include <algorithm>
#include <utility>

#include "base/core/assert.h"
#include "daemon/tables/etcd/versions.h"

namespace conclave::daemon::etcd {
namespace {

/// Read in one turn of the loop.
constexpr std::size_t feed_entries_max = 2048;
constexpr std::size_t feed_bytes_max = 4 << 20;

}  // namespace

Subscription::Subscription(Feed& feed, Interval keys, std::int64_t start,
                           std::function<void()> on_due)
    : feed_(feed),
      key_(keys.key),
      end_(keys.end),
      on_due_(std::move(on_due)),
      is_feed_alive_(feed.is_alive_) {
  feed_.add(*this, start);
}

Subscription::~Subscription() {
  if (!is_feed_alive_.expired()) feed_.remove(*this);
}

void Subscription::advance(Place place) {
  CONCLAVE_ASSERT_WHY(place >= from_, "a watcher never reads an event twice");
  from_ = place;
}

void Subscription::mark(std::int64_t first, std::int64_t last) {
  if (last < from_.revision) return;
  const bool was_due = is_due();
  through_ = std::max(through_, last);
  if (was_due) return;
  from_ = std::max(from_, Place{first, 0});
  on_due_();
}

void Feed::add(Subscription& subscription, std::int64_t start) {
  const std::int64_t present = read_summary(reader_.open().rows()).revision;
  if (by_prefix_.empty()) next_ = Place::after(present);
  const std::string_view prefix = subscription.keys().common_prefix();
  subscription.place_ = by_prefix_.emplace(prefix, &subscription);
  ++prefix_lengths_[prefix.size()];
  watchers_.set(static_cast<double>(by_prefix_.size()));
  subscription.from_ = start == 0 ? Place::after(present) : Place{start, 0};
  subscription.mark(subscription.from_.revision, present);
}

void Feed::remove(Subscription& subscription) {
  const auto length = prefix_lengths_.find(subscription.place_->first.size());
  CONCLAVE_ASSERT_WHY(length != prefix_lengths_.end(), "every subscription is counted");
  if (--length->second == 0) prefix_lengths_.erase(length);
  by_prefix_.erase(subscription.place_);
  watchers_.set(static_cast<double>(by_prefix_.size()));
}

void Feed::read_soon() {
  if (by_prefix_.empty() || std::exchange(is_reading_, true)) return;
  loop_.at_end_of_iteration([this] { read_slice(); });
}

void Feed::read_slice() {
  is_reading_ = false;
  const ReadSnapshot snapshot = reader_.open();
  const Summary summary = read_summary(snapshot.rows());
  Place end = Place::after(summary.revision);
  if (next_ < summary.oldest()) {
    // A snapshot has replaced entries that were never read here. Each watcher finds the gap itself.
    for (const auto& [prefix, subscription] : by_prefix_)
      subscription->mark(next_.revision, summary.revision);
    next_ = end;
    return;
  }
  std::size_t entries = 0;
  std::size_t bytes = 0;
  visit_log(snapshot.rows(), next_, [&](Place place, const LogEntry& entry) {
    if (place >= end) return false;
    if (++entries > feed_entries_max || bytes > feed_bytes_max) {
      end = place;
      read_soon();
      return false;
    }
    bytes += entry.key.size() + entry.value.size();
    mark_all_with(entry.key, place.revision);
    return true;
  });
  next_ = end;
}

void Feed::mark_all_with(std::string_view key, std::int64_t revision) {
  for (const auto& [length, count] : prefix_lengths_) {
    if (length > key.size()) break;
    const auto [first, last] = by_prefix_.equal_range(key.substr(0, length));
    for (auto at = first; at != last; ++at) {
      if (at->second->keys().contains(key)) at->second->mark(revision, revision);
    }
  }
}

}  // namespace conclave::daemon::etcd
