#pragma once

/// What only the leader times: session TTLs, the age of tombstones, the end of lock-delays. All of
/// it is in memory and starts over with each leadership: a new leader gives every session its full
/// 2 × TTL.
///
/// Main thread, except renew(), which any loop may call.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/expiry/leader_timers.h"
#include "daemon/expiry/renewals.h"
#include "daemon/expiry/tombstone_schedule.h"
#include "daemon/replica/replica.h"

namespace conclave::daemon {

/// What a new leader reads off its own state.
struct LeaseBasis {
  std::uint64_t revision = 0;
  std::vector<ChangeSet::SessionBegan> sessions;
};

class Leases final : public SessionRenewals {
 public:
  /// Registers with the replica, so before its start(). `read_basis` is called on main when
  /// leadership begins; see daemon/state: stored_revision(), live_sessions(). All references
  /// outlive this object.
  Leases(Loop& main, Replica& replica, const Clock& clock, Metrics& metrics,
         std::function<LeaseBasis()> read_basis);
  ~Leases() override;

  /// How to reach the leader, and where its calls to this server arrive; both belong to main.
  /// Without it renewals are answered by a leader only.
  void connect(api::Rpc& rpc, api::RpcHandlers& handlers) { timers_.connect(rpc, handlers); }
  /// Begins to look at the clock, five times a second.
  void start();
  void stop();
  /// One look at the clock: proposes what is due. The timer's work, public for tests.
  void tick();

  Task<Result<bool>> renew(std::string session_id) override {
    return timers_.renew(std::move(session_id));
  }

 private:
  void on_changes(const ChangeSet& changes);
  void on_leadership(bool leading);
  void begin_anew();
  void start_timer(const ChangeSet::SessionBegan& session);

  Task<void> keep_time();
  Task<void> reap_tombstones(std::uint64_t through, std::uint64_t leadership);
  Task<void> reap_lock_delays(std::uint64_t leadership);
  bool still_leads(std::uint64_t leadership) const {
    return leading_ && !stopped_ && leadership == leadership_;
  }

  Loop& main_;
  Replica& replica_;
  const Clock& clock_;
  std::function<LeaseBasis()> read_basis_;
  Gauge& active_;

  LeaderTimers timers_;
  TombstoneSchedule tombstones_;
  Nanos lock_delays_due_{};       ///< When to reap lock-delays next; zero = none are armed.
  std::uint64_t leadership_ = 0;  ///< Counts the times this server became leader.
  bool leading_ = false;
  bool stopped_ = false;
};

}  // namespace conclave::daemon
