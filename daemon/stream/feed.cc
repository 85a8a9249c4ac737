#include "daemon/stream/feed.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/core/assert.h"
#include "base/run/sleep.h"
#include "daemon/request/authorization/permissions.h"
#include "daemon/request/contact.h"
#include "daemon/request/watch/all_changes.h"
#include "daemon/request/watch/time_slice.h"
#include "daemon/stream/reading.h"
#include "daemon/tables/key.h"
#include "daemon/tables/meta.h"
#include "daemon/tables/row.h"

namespace conclave::daemon {

ChangeFeed::Listener::~Listener() {
  CONCLAVE_ASSERT_WHY(!has_joined(), "a listener must leave before its selection is destroyed");
}

std::shared_ptr<const ObjectChange> ChangeFeed::Listener::front() const {
  return changes_.empty() ? nullptr : changes_.front();
}

void ChangeFeed::Listener::pop_front() {
  bytes_ -= changes_.front()->bytes();
  changes_.pop_front();
}

StreamPosition ChangeFeed::Listener::through() const {
  CONCLAVE_ASSERT(has_joined() && changes_.empty());
  return is_dropped_ ? since_ : std::max(since_, StreamPosition{feed_->revision_});
}

void ChangeFeed::Listener::take(const std::shared_ptr<const ObjectChange>& change) {
  if (is_dropped_ || change->at() <= since_) return;
  if (!changes_.empty() && changes_.back() == change) return;
  mark_due();
  bytes_ += change->bytes();
  changes_.push_back(change);
  if (bytes_ > bytes_max) drop();
}

void ChangeFeed::Listener::drop() {
  if (is_dropped_) return;
  since_ = changes_.empty() ? through() : StreamPosition{changes_.front()->at().revision - 1};
  is_dropped_ = true;
  changes_.clear();
  mark_due();
}

void ChangeFeed::Listener::mark_due() {
  if (!due_place_.is_linked()) feed_->due_.push_back(*this);
}

void ChangeFeed::start() {
  if (std::exchange(is_started_, true)) return;
  on_changes(context_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->schedule();
  });
}

void ChangeFeed::join(Listener& listener, const Selection& selection, StreamPosition since) {
  CONCLAVE_ASSERT(listener.feed_ == nullptr && since.place == StreamPosition::whole);
  if (listeners_.empty()) revision_ = since.revision;
  CONCLAVE_ASSERT(revision_ <= since.revision);
  listener.feed_ = shared_from_this();
  listener.selection_ = &selection;
  listener.since_ = since;
  listener.bytes_ = 0;
  listener.is_dropped_ = false;
  listeners_.push_back(&listener);
  index_.add(&listener, selection.interest());
}

void ChangeFeed::leave(Listener& listener) {
  index_.remove(&listener, listener.selection_->interest());
  const auto at = std::ranges::find(listeners_, &listener);
  CONCLAVE_ASSERT(at != listeners_.end());
  *at = listeners_.back();
  listeners_.pop_back();
  listener.changes_.clear();
  listener.due_place_.unlink();
  // Releasing the last listener's reference may destroy the feed.
  const auto self = std::exchange(listener.feed_, nullptr);
}

void ChangeFeed::schedule() {
  if (listeners_.empty() || std::exchange(is_scheduled_, true)) return;
  const Nanos since = context_.clock.boot_now() - dispatched_at_;
  if (since < pause) {
    return context_.loop.spawn("changes for streams",
                               dispatch_later(weak_from_this(), &context_.loop, pause - since));
  }
  // Dispatch once for everything applied in this loop iteration.
  context_.loop.at_end_of_iteration([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->dispatch();
  });
}

Task<void> ChangeFeed::dispatch_later(std::weak_ptr<ChangeFeed> weak, Loop* loop, Nanos after) {
  co_await sleep_for(*loop, after);
  if (const auto self = weak.lock()) self->dispatch();
}

void ChangeFeed::dispatch() {
  is_scheduled_ = false;
  dispatched_at_ = context_.clock.boot_now();
  {
    const ReadSnapshot snapshot = whole_state(context_);
    const ReadRows& rows = snapshot.rows();
    const Meta meta = read_meta(rows);
    if (next_known(rows, {revision_}) != StreamPosition{revision_}) {
      for (Listener* listener : listeners_) listener->drop();
    } else {
      const std::string table = table_key(Table::changes);
      rows.scan(change_key(revision_ + 1, 0), [&](std::string_view key, std::string_view stored) {
        if (!key.starts_with(table)) return false;
        const auto row = decode_row<ChangeRow>(stored);
        std::shared_ptr<const ObjectChange> change;
        for (std::string& subject : subjects_of(row)) {
          index_.visit({TopicKind::key, std::move(subject)}, [&](Listener* listener) {
            if (change == nullptr) change = ObjectChange::read(rows, key, row);
            listener->take(change);
          });
        }
        return true;
      });
    }
    revision_ = meta.revision;
    if (std::exchange(acl_index_, meta.acl_index) != meta.acl_index ||
        is_cut_off(context_.replica)) {
      for (Listener* listener : listeners_) listener->mark_due();
    }
  }
  if (!is_waking_) wake_some();
}

/// Wakes listeners in time slices. Each listener consumes its changes synchronously, so waking
/// thousands at once would stall the loop.
void ChangeFeed::wake_some() {
  const auto self = shared_from_this();  // A woken listener may drop the last reference.
  TimeSlice slice;
  while (!due_.empty() && !slice.is_used_up()) {
    slice.count_notification();
    Listener& next = due_.front();
    due_.pop_front();
    next.wake();
  }
  is_waking_ = !due_.empty();
  if (!is_waking_) return;
  context_.loop.post([weak = weak_from_this()] {
    if (const auto feed = weak.lock()) feed->wake_some();
  });
}

}  // namespace conclave::daemon
