#pragma once

/// Carries the claims that depend on a connection: locks that last as long as it, and places in
/// queues. The node that has the connection carries them, server or agent, under one lease that it
/// renews at whichever server answers. So a change of server costs its clients nothing, and if the
/// node dies or stands still, their claims end with the lease.
///
/// A holder is told of a loss before the lock can go to another client: its answer breaks off when
/// the lease has not been renewed for 8 s, and the leader ends the lease after 10 s.
///
/// One for each loop, to which everything here belongs. Outlives the loop's run.

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "api/http/message.h"
#include "api/locks/calls.h"
#include "base/core/result.h"
#include "base/run/clock.h"
#include "base/run/condition.h"
#include "base/run/loop.h"

namespace conclave::api {

/// The time that a holder has to end its work after it was told of a loss.
inline constexpr Nanos holder_grace = std::chrono::seconds(2);

/// Renewed for as long as a claim has a pointer to it.
struct ConnectionLease {
  std::string id;
  Nanos certain_until{};  ///< Boot clock; holder_grace before the leader may end it.
};

class ConnectionLocks {
 public:
  ConnectionLocks(Loop& loop, const Clock& clock, std::unique_ptr<LeaseCalls> calls)
      : loop_(loop), clock_(clock), calls_(std::move(calls)), changed_(loop) {}

  /// Answers a request for locks: with the token, parked for up to `wait`, or with a body that
  /// lasts as long as the lock. Errors are those of the first call (calls.h).
  Task<Result<Response>> take(std::shared_ptr<LockCalls> calls, Nanos wait);

  /// The node is about to close its connections. Their holders may still be at work, so their locks
  /// are left to end with the lease.
  void stop() { is_stopping_ = true; }
  /// Waits until the places of closed connections have been given up, for `patience` at most.
  Task<void> settle(Nanos timeout);

 private:
  friend class ConnectionLock;

  /// For a new claim.
  Task<Result<std::shared_ptr<ConnectionLease>>> lease();
  /// No new claim gets it, so it ends after its present ones, with whatever was left behind.
  void retire(const std::shared_ptr<ConnectionLease>& lease);
  Task<void> keep(std::shared_ptr<ConnectionLease> lease);

  Loop& loop_;
  const Clock& clock_;
  const std::unique_ptr<LeaseCalls> calls_;
  Condition changed_;
  Result<std::shared_ptr<ConnectionLease>> current_;  ///< Or why none could be opened.
  Nanos used_at_{};
  std::uint64_t active_ = 0;  ///< That have not been cleaned up yet.
  bool is_opening_ = false;
  bool is_stopping_ = false;
};

/// The fencing token as JSON, and in its header.
Response token_response(std::uint64_t fence);

}  // namespace conclave::api
