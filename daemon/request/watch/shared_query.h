#pragma once

/// The WatchHub's records of what its subscribers wait for. Internal to hub.cc.

#include <atomic>
#include <boost/intrusive/list.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "base/run/sharing/client_account.h"
#include "daemon/request/watch/client_lanes.h"
#include "daemon/request/watch/hub.h"

namespace conclave::daemon {

using DirtyHook =
    boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

/// What the hub has to do for one client.
struct PendingUpdates {
  bool empty() const { return receivers.empty() && dirty.empty(); }

  Subscriber::List receivers;  ///< Subscribers with an undelivered update.
  boost::intrusive::list<QueryShare, boost::intrusive::base_hook<DirtyHook>,
                         boost::intrusive::constant_time_size<false>>
      dirty;
};
using WatchLane = ClientLanes<Watches, PendingUpdates>::Lane;

/// One client's part in a query. The hook is linked while the query is in that client's dirty list.
/// The first client whose turn comes evaluates the query for all, so none waits for another.
struct QueryShare : DirtyHook {
  QueryShare(SharedQuery& of_query, std::shared_ptr<WatchLane> in_lane)
      : query(of_query), lane(std::move(in_lane)) {}
  ~QueryShare() { count_watches(-watches); }
  QueryShare(const QueryShare&) = delete;
  QueryShare& operator=(const QueryShare&) = delete;

  void count_watches(std::int32_t more) {
    watches += more;
    if (lane->flow.account != nullptr) lane->flow.account->watches.add(more);
  }

  SharedQuery& query;
  const std::shared_ptr<WatchLane> lane;
  std::uint32_t subscribers = 0;  ///< Waiting or not.
  std::int32_t watches = 0;       ///< Those of them that wait for a change.
};

/// The hub's record of an evaluation that runs in LargeReads.
struct LargeJob {
  void abandon() {
    query = nullptr;
    *abandoned = true;
  }

  SharedQuery* query = nullptr;  ///< nullptr once it is abandoned.
  std::uint64_t number = 0;      ///< The evaluation's number; 0 until its snapshot is opened.
  std::uint64_t revision = 0;    ///< The snapshot's revision.
  /// The client in whose queue it waits; nullptr = that of the server's own work.
  std::shared_ptr<ClientAccount> client;
  std::shared_ptr<std::atomic<bool>> abandoned = std::make_shared<std::atomic<bool>>(false);
};

/// A query shared by all subscribers with the same identity, and evaluated once for all of them.
struct SharedQuery {
  SharedQuery(WatchedQuery watched, std::uint64_t of_epoch, std::uint64_t of_acl_changes)
      : query(std::move(watched)), epoch(of_epoch), acl_changes(of_acl_changes) {}

  /// The client that alone subscribes; nullptr if there are several.
  std::shared_ptr<ClientAccount> only_client() const {
    return shares.size() == 1 ? shares.begin()->first->flow.account : nullptr;
  }

  const WatchedQuery query;
  const std::uint64_t epoch;        ///< Watches::epoch at creation.
  const std::uint64_t acl_changes;  ///< Watches::acl_changes at creation.
  Subscriber::List waiting;         ///< Subscribers that called await_next().
  std::map<const WatchLane*, QueryShare> shares;
  bool is_dirty = false;          ///< It needs an evaluation.
  bool is_dirty_for_all = false;  ///< It is in the dirty list of each of its clients.
  bool large = false;             ///< Exceeded the loop's budget once, so LargeReads runs it.
  bool again = false;             ///< Changed since the large job's snapshot was opened.
  bool missed = false;            ///< Changed while no subscriber was waiting.
  std::uint64_t evaluations = 0;  ///< Counted when their snapshots are opened.
  /// Number of the first evaluation after a snapshot restore. All subscribers receive it.
  std::uint64_t replaced_at = 0;
  std::shared_ptr<LargeJob> job;  ///< Set while LargeReads evaluates the query.
};

}  // namespace conclave::daemon
