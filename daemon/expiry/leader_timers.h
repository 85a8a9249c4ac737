#pragma once

/// The TTLs of one kind of object: sessions, etcd's leases or ZooKeeper's sessions. Only the leader
/// times them, in memory. When a deadline has passed, it proposes the object's end, and holds its
/// renewals until the outcome is known. So no renewal is acknowledged for an object that ends.
///
/// A server that does not lead passes renewals on to the leader, which acknowledges them only while
/// its own lease is valid, and so while no other server can lead.
///
/// Main thread, except renew() and remaining(), which any loop may call.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "api/rpc/rpc.h"
#include "base/run/clock.h"
#include "base/run/condition.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/expiry/leader_renewals.h"
#include "daemon/expiry/session_timers.h"
#include "daemon/replica/replica.h"

namespace conclave::daemon {

struct TimerKind {
  const char* noun;     ///< For the log.
  std::int64_t factor;  ///< See SessionTimers.
  api::RpcMethod method;
  Counter& expired;
  /// Makes the command that ends an object. Called when the deadline is found to have passed.
  std::function<Command(const std::string& id)> expiry;
};

class LeaderTimers {
 public:
  /// All references outlive this object.
  LeaderTimers(Loop& main, Replica& replica, const Clock& clock, Metrics& metrics, TimerKind kind);

  /// How to reach the leader, and where its calls to this server arrive. Without it, only a leader
  /// answers renewals.
  void connect(api::Rpc& rpc, api::RpcHandlers& handlers);
  void stop();

  /// Forgets all timers. A leader then starts those of its state.
  void reset(bool is_leading);
  void start(const std::string& id, Nanos ttl) { timers_.start(id, ttl, clock_.boot_now()); }
  void end(const std::string& id);
  /// Proposes the ends that are due.
  void tick();
  std::size_t timed() const { return timers_.timed(); }

  /// False: the object is unknown or has ended. Both resume on the caller's loop, and fail with
  /// ErrorCode::no_leader if no leader was found in 7 seconds.
  Task<Result<bool>> renew(std::string id);
  Task<Result<std::optional<Nanos>>> remaining(std::string id);

 private:
  Task<Result<RenewAnswer>> ask(std::string id, bool only_asks);
  Task<Result<RenewAnswer>> ask_on_main(std::string id, bool only_asks);
  Task<Result<RenewAnswer>> ask_once(std::string id, bool only_asks, Nanos time_left);
  Task<Result<RenewAnswer>> answer_when_known(std::string id, bool only_asks);
  RenewAnswer answer_now(const std::string& id, bool only_asks);
  Task<Result<void>> hold_lease();
  Task<Result<std::string>> answer_call(std::string body);
  Task<void> expire(std::string id, Command command, std::uint64_t leadership);
  bool still_leads(std::uint64_t leadership) const {
    return leading_ && !stopped_ && leadership == leadership_;
  }

  Loop& main_;
  Replica& replica_;
  const Clock& clock_;
  const TimerKind kind_;
  SessionTimers timers_;
  Condition outcomes_;  ///< An expiry has its outcome, or leadership began or ended.
  LeaderRenewals leader_;
  std::uint64_t leadership_ = 0;  ///< Counts the calls of reset().
  bool leading_ = false;
  bool stopped_ = false;
};

}  // namespace conclave::daemon
