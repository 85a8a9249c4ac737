#pragma once

/// Whether this server is in contact with a leader. A server without contact may have missed
/// changes, so it must not let clients keep waiting as if nothing had changed.

#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/access/context.h"

namespace conclave::daemon {

/// True if this server knows a leader and has heard from it recently.
bool is_in_contact(Guarded<Replica> replica);
/// True if this server has not heard from a leader for longer than an election takes.
bool is_cut_off(Guarded<Replica> replica);
/// The error that clients get from a server that is cut off.
Error cut_off_error();

/// Wakes all subscribers on the context's loop whenever the server becomes cut off; each then
/// checks is_cut_off(). Runs as long as the loop.
Task<void> end_waits_when_cut_off(AccessContext* context);

}  // namespace conclave::daemon
