#pragma once

/// Who is told of which changes; one hub per loop. Subscribers of identical queries share one
/// evaluation and one rendered body, however many they are. There is no coroutine in it: nothing
/// can slip in between opening a snapshot and subscribing, so no change is missed.
///
/// What is too large to be evaluated on the loop is evaluated by LargeReads. Then the order is the
/// other one: the subscription comes before the snapshot is opened, and what changes after that has
/// the query evaluated again.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/core/duration.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/access/evaluation.h"
#include "daemon/access/large_reads.h"
#include "daemon/access/response_cache.h"
#include "daemon/access/watch/interest.h"
#include "daemon/access/watch/subscriber.h"
#include "daemon/state/change_set.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

struct WatchedQuery {
  /// Equal identities share an evaluation: everything that the answer depends on.
  std::string identity;
  Interest interest;
  Evaluate evaluate;
  /// Its answers are kept as this (response_cache.h), if nothing but `interest` can change them.
  ResponseKey cache_key = {};
  /// Set: `cache_key` is for the holder of a token, and holds while nothing of access control
  /// changes, until then (boot-time clock).
  std::optional<Nanos> token_end = std::nullopt;
};

/// What a subscriber knows when he subscribes.
struct Known {
  static constexpr Nanos never = Nanos::max();

  std::uint64_t index = 0;  ///< Told of evaluations that are news to this one.
  bool found = true;        ///< Of the evaluation that he has seen.
  Nanos deadline = never;   ///< Boot-time clock: told by then, once, whatever is there.
};

class WatchHub {
 public:
  WatchHub(Loop& loop, Reader& reader, LargeReads& large, Metrics& metrics);
  ~WatchHub();

  /// Loop thread: publishes a committed batch; wakes exactly the interested. Evaluation happens at
  /// the end of the turn, at most 1 ms a slice, so that a storm of wake-ups does not hold up the
  /// loop.
  void publish(const ChangeSet& changes);

  /// Everybody who waits now is told as if his deadline had come, because queries are permitted by
  /// other rules from now on, or the server is cut off: a caller that waits on subscribes anew.
  void end_waits();

  /// `told` is called after each batch that is published, whatever that changed: for one who
  /// follows everything (all_changes.h). Replaces an earlier one.
  void follow(std::function<void()> told);

  /// For those who evaluated the query on this loop, without suspending since they opened their
  /// snapshot.
  void subscribe(Subscriber& subscriber, WatchedQuery query, Known known);
  /// The same for a query that was too large to be evaluated here: it is evaluated elsewhere, by a
  /// snapshot that is opened after this call.
  void subscribe_large(Subscriber& subscriber, WatchedQuery query, Known known);

  std::uint64_t subscribers() const;
  /// How often it was told that anything of access control has changed.
  std::uint64_t acl_changes() const;
  /// What need not be evaluated again, whether somebody waits for it or not.
  ResponseCache& answers();

 private:
  std::shared_ptr<Watches> watches_;
};

}  // namespace conclave::daemon
