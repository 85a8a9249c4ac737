#pragma once

/// A second, simple implementation of locks with a queue (daemon/state/locks/lock.h): all claims in
/// the order in which they arrived, gone through from the front after every change.

#include <cstdint>
#include <string>
#include <vector>

#include "daemon/command/command.h"
#include "daemon/store/rows.h"

namespace conclave::sim {

struct ModelHold {
  std::uint64_t number = 0;
  std::string session;
  std::string waits_by;
  std::uint64_t ttl_ms = 0;
  std::uint64_t end_ms = 0;
};

struct ModelLockRequest {
  std::uint64_t fence = 0;
  std::vector<std::string> locks;
  std::uint64_t limit = 1;
  bool is_holder = false;
  std::string owner = {};
  std::vector<ModelHold> holds = {};
  std::uint64_t refill_ms = 0;
};

class ModelQueues {
 public:
  struct Answer {
    bool done = false;
    std::uint64_t fence = 0;
    bool changed = false;
    bool refused = false;  ///< With an error text.
  };
  /// `revision`: of this command if it changes anything.
  Answer take(const daemon::TakeLock& command, std::uint64_t revision, std::uint64_t now_ms);
  Answer release(const daemon::ReleaseLock& command, std::uint64_t now_ms);
  Answer renew(const daemon::RenewLock& command, std::uint64_t now_ms);
  Answer expire(std::uint64_t now_ms);
  void end_session(const std::string& session, std::uint64_t now_ms);

  bool is_holder(const std::string& lock, std::uint64_t fence) const;
  const std::vector<ModelLockRequest>& lock_requests() const { return lock_requests_; }

 private:
  /// Another stake in what the owner has.
  Answer join(ModelLockRequest& lock_request, const daemon::TakeLock& command, ModelHold hold,
              std::uint64_t now_ms);
  /// Whether nobody before it waits for the same, and all its locks have a place.
  bool can_hold(std::size_t place) const;
  void grant(ModelLockRequest& lock_request, std::uint64_t now_ms);
  void serve(std::uint64_t now_ms);
  template <class Ended>
  bool end_holds(const Ended& ended, std::uint64_t now_ms);

  std::vector<ModelLockRequest> lock_requests_;  ///< By fence.
  /// The clients have one token bucket. So long it had yet to be refilled when it was last used.
  std::uint64_t missing_ms_ = 0;
  std::uint64_t drawn_at_ms_ = 0;
};

/// 26: a server's rows have exactly these claims, and no others.
void compare(const ModelQueues& model, const daemon::ReadRows& rows);

}  // namespace conclave::sim
