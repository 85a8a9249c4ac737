#pragma once

/// What a carrier (connection_locks.h) asks of the cluster. A server answers by itself
/// (daemon/http/lock_calls.h) and an agent asks any server (agent/http/lock_calls.h), so every call
/// can be repeated.
///
/// Two errors mean "ask again": ErrorCode::unknown_outcome and ErrorCode::unavailable. Any other
/// one is for the client.

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "api/model/field.h"
#include "api/rpc/lasting_calls.h"
#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::api {

/// The leader ends a lease after twice this time without a renewal.
inline constexpr Nanos connection_lease_ttl = std::chrono::seconds(5);

/// One request's share in a claim to locks (daemon/state/locks/lock.h).
struct LockHold {
  std::string lock;  ///< One of the claim's.
  std::uint64_t fence = 0;
  std::uint64_t number = 0;
  std::string lease;
  bool is_holder = false;           ///< Already when it was made.
  bool is_lasting = false;          ///< Once granted, it does not need the connection.
  bool needs_confirmation = false;  ///< Otherwise the grant ends with the lease.
  bool has_owner = false;           ///< Its client can ask again elsewhere, and keep the place.

  static constexpr auto fields() {
    using S = LockHold;
    return FieldTable{field(1, "Lock", &S::lock),
                      field(2, "Fence", &S::fence),
                      field(3, "Number", &S::number),
                      field(4, "Lease", &S::lease),
                      field(5, "Holds", &S::is_holder),
                      field(6, "Lasting", &S::is_lasting),
                      field(7, "NeedsConfirmation", &S::needs_confirmation),
                      field(8, "HasOwner", &S::has_owner)};
  }
};

/// The numbers are the index of the blocking query that agents use.
enum class HoldState : std::uint8_t {
  waiting = 2,
  held,
  gone,      ///< Another client has released it, its time is over, or a restore has revoked it.
  orphaned,  ///< It has ended with its lease, through no act of any client.
};

class LeaseCalls {
 public:
  virtual ~LeaseCalls() = default;
  /// The id of a new lease. ErrorCode::not_allowed: the cluster has none for agents yet.
  virtual Task<Result<std::string>> open() = 0;
  /// False: it has ended.
  virtual Task<Result<bool>> renew(std::string lease) = 0;
};

/// In the name of one client's request.
class LockCalls {
 public:
  virtual ~LockCalls() = default;
  /// Carried out once for each `id`. ErrorCode::conflict: the lock is taken, and the request does
  /// not wait. ErrorCode::not_found: the lease has ended.
  virtual Task<Result<LockHold>> take(std::string lease, std::string id) = 0;
  /// Returns when the standing is another than `known`, when `cancel` says so, or for no reason.
  /// ErrorCode::denied: the client has lost its right to the lock.
  virtual Task<Result<HoldState>> watch(LockHold hold, HoldState known,
                                        std::shared_ptr<CallCancel> cancel) = 0;
  /// Makes a grant independent of the lease. False: it has ended.
  virtual Task<Result<bool>> confirm(LockHold hold) = 0;
  /// Ends the stake. Returns the sentence that says what was in its way.
  virtual Task<Result<std::string>> release(LockHold hold) = 0;
};

/// Agents make the calls other than take() at these paths, with the lease or the stake as the body.
inline constexpr const char* open_lease_path = "/v1/internal/claim/open";
inline constexpr const char* renew_lease_path = "/v1/internal/claim/renew";
inline constexpr const char* watch_hold_path = "/v1/internal/claim/watch";
inline constexpr const char* confirm_hold_path = "/v1/internal/claim/confirm";
inline constexpr const char* release_hold_path = "/v1/internal/claim/release";
/// Marks a 500 to take() that would be the same if the call were repeated.
inline constexpr std::string_view final_header = "X-Conclave-Final";

}  // namespace conclave::api
