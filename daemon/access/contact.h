#pragma once

/// Whether this server hears from a leader. One that does not may have missed changes, so it must
/// not let clients wait as if nothing had happened.

#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/access/context.h"

namespace conclave::daemon {

/// It knows a leader, and has heard from it just now.
bool is_in_contact(Guarded<Replica> replica);
/// It has heard from none for longer than an election takes.
bool is_cut_off(Guarded<Replica> replica);
/// What clients are told then.
Error cut_off_error();

/// Ends all waits of the context's loop whenever the server becomes cut off: each subscriber then
/// asks is_cut_off(). Runs as long as the loop.
Task<void> end_waits_when_cut_off(AccessContext* context);

}  // namespace conclave::daemon
