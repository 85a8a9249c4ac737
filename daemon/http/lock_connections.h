#pragma once

/// Locks that last, or are awaited, as long as a connection to this server. To the state they are
/// those of one session, which this server renews: if the server dies, they are free when the
/// session ends. One for each loop, of which everything here is.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "api/http/message.h"
#include "base/core/result.h"
#include "base/run/loop.h"
#include "base/run/waiter.h"
#include "daemon/access/requester.h"
#include "daemon/command/command.h"
#include "daemon/http/context.h"

namespace conclave::daemon {

/// A claim as the connection knows that made it.
struct ConnectedClaim {
  std::string lock;  ///< One of its locks.
  std::uint64_t fence = 0;
  std::uint64_t stake = 0;
  std::string session;      ///< The one below.
  bool is_lasting = false;  ///< It outlives the connection once it holds the lock.

  ReleaseLock release() const { return {.lock = lock, .fence = fence, .stake = stake}; }
};

class LockConnections : public std::enable_shared_from_this<LockConnections> {
 public:
  explicit LockConnections(ServerContext& context) : context_(context), changed_(context.loop) {}
  /// Those of the context's loop.
  static std::shared_ptr<LockConnections> of(ServerContext& context);

  /// The id of the session; it is made if there is none.
  Task<Result<std::string>> session();
  /// That session has ended, and the locks of connections with it.
  void forget(const std::string& id);

  /// Answers with the token, and then with a line every second for as long as the claim holds the
  /// lock. It is released with the response.
  api::Response answer_holder(ConnectedClaim claim);
  /// Answers when the claim holds the lock, or that it does not when `wait` is over. Does not
  /// suspend.
  api::Response answer_waiter(const Requester& requester, ConnectedClaim claim, Nanos wait);

  /// Proposes it until it is certainly done.
  void release(ReleaseLock what);
  /// Nobody knows what became of this TakeLock: finds out, and gives back what it got.
  void take_back(Command take);
  /// Leaves the queue. `told` is called with whether the claim holds the lock instead.
  void leave(ReleaseLock what, std::function<void(bool holds)> told);

  /// As far as this server knows. False if the session may have ended without its knowledge.
  bool holds(const ConnectedClaim& claim) const;

 private:
  Task<void> keep(std::string id);
  Task<void> release_until_done(ReleaseLock what);
  Task<void> find_out(Command take);
  Task<void> leave_until_done(ReleaseLock what, std::function<void(bool)> told);
  Task<Outcome> commit_surely(Command command);

  ServerContext& context_;
  Waiter changed_;
  std::string id_;
  Nanos renewed_at_{};  ///< When the last renewal that was granted was asked for; boot clock.
  bool is_making_ = false;
};

/// The fencing token as JSON, and in its header.
api::Response token_response(std::uint64_t fence);
/// 409: who has the lock.
api::Response refused_response(const ServerContext& context, const std::string& lock);

}  // namespace conclave::daemon
