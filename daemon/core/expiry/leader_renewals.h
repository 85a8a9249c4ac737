#pragma once

/// Renewals on their way to the leader, from a server that does not lead: the renewals of one loop
/// iteration share one call. Main thread.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/model/field.h"
#include "api/rpc/call.h"
#include "api/rpc/rpc.h"
#include "base/core/result.h"
#include "base/run/condition.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"

namespace conclave::daemon {

/// What became of a renewal. Numbers are part of the protocol.
enum class Renewed : std::uint8_t {
  no = 0,  ///< Unknown, or it has ended.
  yes = 1,
  expiring = 2,  ///< Its end is under way; only without `hold`.
};

}  // namespace conclave::daemon

template <>
inline constexpr std::uint64_t conclave::api::enum_end<conclave::daemon::Renewed> = 3;

namespace conclave::daemon {

/// The body of RpcMethod::renew_session, renew_etcd_lease and renew_zookeeper_session.
struct RenewCall {
  std::vector<std::string> sessions;
  /// One session whose end was under way: the answer waits for what becomes of it.
  bool hold = false;
  /// Nothing is renewed: the answers say how much time is left. Only for leases.
  bool only_asks = false;

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Sessions", &RenewCall::sessions),
                           api::field(2, "Hold", &RenewCall::hold),
                           api::field(3, "OnlyAsks", &RenewCall::only_asks)};
  }
};

struct RenewAnswer {
  Renewed renewed = Renewed::no;
  Nanos remaining = {};  ///< See RenewCall::only_asks.

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Renewed", &RenewAnswer::renewed),
                           api::field(2, "Remaining", &RenewAnswer::remaining)};
  }
};

/// One for each session, in their order.
struct RenewAnswers {
  std::vector<RenewAnswer> answers;

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Answers", &RenewAnswers::answers)};
  }
};

using RenewRpc = api::RpcCall<RenewCall, RenewAnswers>;
inline constexpr RenewRpc renew_session_rpc{api::RpcMethod::renew_session, api::RpcCaller::server,
                                            api::computed_timeout};
inline constexpr RenewRpc renew_etcd_lease_rpc{api::RpcMethod::renew_etcd_lease,
                                               api::RpcCaller::server, api::computed_timeout};
inline constexpr RenewRpc renew_zookeeper_session_rpc{
    api::RpcMethod::renew_zookeeper_session, api::RpcCaller::server, api::computed_timeout};

class LeaderRenewals {
 public:
  LeaderRenewals(Loop& main, Metrics& metrics, api::Rpc* rpc, const RenewRpc& row);

  /// As the leader at `address` answers. Its errors, those of Rpc::call(), and too_many when too
  /// many wait already.
  Task<Result<bool>> renew(std::string address, std::string session_id, Nanos timeout);
  /// One call by itself.
  Task<Result<RenewAnswers>> call(std::string address, RenewCall call, Nanos timeout);

 private:
  struct Batch {
    Batch(Loop& main, std::string to) : address(std::move(to)), arrived(main) {}
    std::string address;
    RenewCall call;
    std::optional<Result<RenewAnswers>> answers;
    Condition arrived;
  };

  std::shared_ptr<Batch> join(const std::string& address, std::string session_id, Nanos timeout);
  Task<void> send(std::shared_ptr<Batch> batch, Nanos timeout);

  Loop& main_;
  const RenewRpc row_;
  api::Rpc* const rpc_;
  Counter& calls_;
  Counter& sessions_;
  std::shared_ptr<Batch> forming_;
  std::size_t waiting_ = 0;
};

}  // namespace conclave::daemon
