#pragma once

/// What a watcher receives, before a protocol encodes it.

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/model/kv.h"
#include "base/core/result.h"
#include "daemon/stream/change.h"

namespace conclave::daemon {

struct WatchEvent {
  std::shared_ptr<const ObjectChange> change;
  Seen sight = Seen::set;
  Detail detail = Detail::object;
  std::size_t name = 0;  ///< Which of the object's names was selected; see ObjectChange::json_as().
  /// Where to resume after this event. It has a place only if more events of its revision follow,
  /// so that a client never takes half a transaction for the whole.
  StreamPosition position = {};

  /// The key after the change, or before it if it is gone. nullopt: another kind of object, or the
  /// history lacks it.
  std::optional<api::KvEntry> key_entry() const;
};

/// The changes in (after, through] were compacted before the watcher received them.
struct WatchGap {
  StreamPosition after;
  StreamPosition through;
  bool snapshot_follows = false;
};

/// The fields are in the order in which a client receives them.
struct EventBatch {
  /// About so many bytes of events. A larger revision continues in the next batch.
  static constexpr std::size_t bytes_max = 64 << 10;

  std::string snapshot;  ///< The next piece of what WatchOptions::write_snapshot wrote.
  std::optional<WatchGap> gap;
  std::vector<WatchEvent> events;
  std::optional<StreamPosition> progress;  ///< The watcher has everything up to here.
  std::optional<Error> error;              ///< The watch has ended.
  std::size_t bytes = 0;                   ///< Of `events`, estimated.

  /// Events must be added in order. False: the batch is full, and this one is for the next.
  bool add(WatchEvent event);
  bool is_empty() const {
    return snapshot.empty() && !gap && events.empty() && !progress && !error;
  }
};

}  // namespace conclave::daemon
