#pragma once

/// Whether this server is in contact with a leader. A server without contact may have missed
/// changes, so it must not let clients keep waiting as if nothing had changed.

#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/request/context.h"

namespace conclave::daemon {

/// True if there is a known leader and this server has heard from it recently.
bool is_in_contact(Guarded<Replica> replica);
/// True if this server has not heard from a leader for longer than an election takes.
bool is_cut_off(Guarded<Replica> replica);
/// The error returned to clients when this server has lost contact with the leader.
Error cut_off_error();

/// Wakes all subscribers on the context's loop whenever the server loses contact with the leader;
/// each subscriber then checks is_cut_off(). Runs until the loop stops.
Task<void> end_waits_when_cut_off(AccessContext* context);

}  // namespace conclave::daemon
