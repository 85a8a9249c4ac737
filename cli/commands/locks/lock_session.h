#pragma once

/// The session that holds a lock. It has a TTL and is renewed after half of it. Loop thread only;
/// must outlive its tasks.

#include <functional>
#include <string>

#include "base/run/clock.h"
#include "cli/commands/agent_tasks.h"

namespace conclave::cli {

class LockSession {
 public:
  static constexpr Nanos ttl = std::chrono::seconds(15);  ///< As in Consul's api.Lock.

  LockSession(Loop& loop, AgentTasks& agent, const Clock& clock)
      : loop_(loop), agent_(agent), clock_(clock) {}

  /// `behavior`: what its end does with the keys that it locks, "release" or "delete".
  Task<Result<void>> create(std::string name, std::string behavior);
  const std::string& id() const { return id_; }

  /// Renews the session until it is lost, and returns the reason. It is lost when the server says
  /// so, or when no renewal was acknowledged for a whole TTL, because the servers may then end it.
  Task<std::string> keep();
  /// Best effort: a session that is not destroyed expires anyway.
  Task<Result<void>> destroy();

 private:
  Loop& loop_;
  AgentTasks& agent_;
  const Clock& clock_;
  std::string id_;
  Nanos acknowledged_{};  ///< When the last acknowledged request was sent.
};

}  // namespace conclave::cli
