#pragma once

/// The life of one request for locks at its carrier. Internal to api/locks.
///
///   arrive ─► wait ─► confirm ─► answer ─► hold ─► give back
///      ▲        │
///      └────────┘ if its lease has ended meanwhile
///
/// One coroutine goes through these steps and always reaches the last. The response and its body
/// only tell it that the client has left.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "api/locks/calls.h"
#include "api/locks/connection_locks.h"

namespace conclave::api {

class ConnectionLock : public std::enable_shared_from_this<ConnectionLock> {
 public:
  ConnectionLock(ConnectionLocks& locks, std::shared_ptr<LockCalls> calls, Nanos wait);

  /// ConnectionLocks::take().
  static Task<Result<Response>> begin(std::shared_ptr<ConnectionLock> lock);

 private:
  class WaitingClient;
  class HoldingClient;

  static Task<void> run(std::shared_ptr<ConnectionLock> lock);
  Task<Result<void>> arrive();
  Task<void> wait_and_answer();
  /// `holds`, `gone`, or `waits` if the time to wait is over or the client has left.
  Task<Result<HoldState>> await_grant();
  Task<Result<HoldState>> take_next_step();
  Task<void> keep_holding();
  Task<void> give_back();

  Response granted();
  void answer(Response response);
  /// Makes the coroutine look at the flags below.
  void interrupt();
  bool is_certain() const { return locks_.clock_.boot_now() < lease_->certain_until; }

  ConnectionLocks& locks_;
  const std::shared_ptr<LockCalls> calls_;
  const Nanos deadline_;  ///< Of waiting; boot clock.
  std::shared_ptr<ConnectionLease> lease_;
  std::string pending_id_;  ///< Of a take() whose outcome is not known.
  std::optional<LockHold> hold_;
  std::shared_ptr<CallCancel> watching_;
  Condition changed_;

  std::function<void(Response)> complete_;
  std::optional<Response> early_answer_;  ///< It came before the connection could take it.
  bool is_answered_ = false;
  bool is_granted_ = false;  ///< The client was given the token.
  bool is_over_ = false;     ///< The time to wait is over, or the client has left.
  std::string lost_;         ///< Why the holder has lost the lock; "" = it has not.
};

}  // namespace conclave::api
