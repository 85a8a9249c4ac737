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

class CarriedClaim : public std::enable_shared_from_this<CarriedClaim> {
 public:
  CarriedClaim(ClaimCarrier& carrier, std::shared_ptr<ClaimCalls> calls, Nanos wait);

  /// ClaimCarrier::take().
  static Task<Result<Response>> begin(std::shared_ptr<CarriedClaim> claim);

 private:
  class WaitingClient;
  class HoldingClient;

  static Task<void> carry(std::shared_ptr<CarriedClaim> claim);
  Task<Result<void>> arrive();
  Task<void> wait_and_answer();
  /// `holds`, `gone`, or `waits` if the time to wait is over or the client has left.
  Task<Result<Standing>> await_grant();
  Task<Result<Standing>> take_next_step();
  Task<void> hold();
  Task<void> give_back();

  Response granted();
  void answer(Response response);
  /// Makes the coroutine look at the flags below.
  void interrupt();
  bool is_certain() const { return carrier_.clock_.boot_now() < lease_->certain_until; }

  ClaimCarrier& carrier_;
  const std::shared_ptr<ClaimCalls> calls_;
  const Nanos deadline_;  ///< Of waiting; boot clock.
  std::shared_ptr<CarrierLease> lease_;
  std::string pending_id_;  ///< Of a take() whose outcome is not known.
  std::optional<ClaimStake> stake_;
  std::shared_ptr<CallCancel> watching_;
  Waiter changed_;

  std::function<void(Response)> complete_;
  std::optional<Response> early_answer_;  ///< It came before the connection could take it.
  bool is_answered_ = false;
  bool is_granted_ = false;  ///< The client was given the token.
  bool is_over_ = false;     ///< The time to wait is over, or the client has left.
  std::string lost_;         ///< Why the holder has lost the lock; "" = it has not.
};

}  // namespace conclave::api
