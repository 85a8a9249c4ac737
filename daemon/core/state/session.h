#pragma once

/// Sessions, as parts of a command; and those that a new leader has to time.

#include <string>
#include <vector>

#include "daemon/core/command/command.h"
#include "daemon/core/state/step.h"

namespace conclave::daemon {

/// Longer lock-delays count as this, as in Consul.
inline constexpr Nanos lock_delay_max = std::chrono::seconds(60);

/// Writes a new, valid session with its indexes.
void put_session(Step& step, api::Session session);

/// Ends a session: it is gone at once, and a removal on step.pending() releases or deletes what it
/// held and arms lock-delays. Does nothing if there is no such session.
void end_session(Step& step, const std::string& id);

/// All sessions: what a new leader starts its timers from (daemon/core/expiry).
std::vector<ChangeSet::SessionBegan> live_sessions(const ReadRows& rows);

}  // namespace conclave::daemon
