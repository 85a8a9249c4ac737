#pragma once

/// How each kind of command is carried out: one overload of apply() for each, in the file that is
/// named after what it changes. Everybody else calls the one in state_machine.h, which finds the
/// overload by the command's type; a command without one does not compile.

#include <optional>
#include <string>

#include "daemon/command/command.h"
#include "daemon/state/change_set.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

// kv.cc, txn.cc
Outcome apply(const KvOp& op, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const Txn& txn, const ApplyTime& time, Rows& rows, ChangeSet& changes);

// session.cc
Outcome apply(const SessionCreate& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const OpenConnectionLease& command, const ApplyTime& time, Rows& rows,
              ChangeSet& changes);
/// True also for a session that does not exist.
Outcome apply(const SessionEnd& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

// catalog.cc
Outcome apply(const Register& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
/// True also when nothing matches.
Outcome apply(const Deregister& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// Writes or removes a member; the same as before changes nothing. `since`, `since_time_ms` and
/// `modify_index` of the command are ignored: they become this command's revision and time when the
/// status, or anything, changed. member.cc
Outcome apply(const MemberUpdate& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

// reap.cc: forgetting what has served its time. Both answer done = false when the row limit was
// reached: propose the same again.
Outcome apply(const ReapTombstones& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const ReapLockDelays& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// Done with job 0 once nothing is left, also for a job that does not exist (any more). job.cc
Outcome apply(const ContinueJob& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// state_machine.cc
Outcome apply(const SetFeatureLevel& command, const ApplyTime& time, Rows& rows,
              ChangeSet& changes);
/// Never called: a restore replaces all rows, and whoever applies log entries carries it out.
Outcome apply(const Restore& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// Replaces the configuration; the same as before changes nothing. With `cas`, Outcome::done is
/// false unless it was last changed at `index` (0: there is none). autopilot.cc
Outcome apply(const SetAutopilot& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// The same for how much of the past is kept. history.cc
Outcome apply(const SetHistory& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const PurgeHistory& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const TrimHistory& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// Keeps the newest events, for whoever lists or waits for them. event.cc
Outcome apply(const FireEvent& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// prepared_query.cc
Outcome apply(const WriteQuery& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// Skips nodes that are not registered: their coordinates would stay for ever. coordinate.cc
Outcome apply(const UpdateCoordinates& command, const ApplyTime& time, Rows& rows,
              ChangeSet& changes);

/// The first root stays: several servers may propose one at the same time. ca_root.cc
Outcome apply(const SetCaRoot& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// security.cc
Outcome apply(const SetSecurity& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// All or nothing: Outcome::done is false when something is not as the proposer saw it. acl.cc
Outcome apply(const WriteAcl& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

// lock.cc: locks with a queue, by the rules in lock.h.
Outcome apply(const TakeLock& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const ReleaseLock& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const RenewLock& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

// once.cc: jobs that run once in each period, by the rules in once.h.
Outcome apply(const BeginRun& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const EndRun& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const ForgetRuns& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

// queue.cc: queues of tasks, by the rules in queue.h.
Outcome apply(const PutTask& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const TakeTask& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);
Outcome apply(const ChangeTask& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// overdue.cc
Outcome apply(const EndOverdue& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

// request.cc: outcomes kept under request ids, so that a command that arrives again is answered and
// not applied again.
std::optional<Outcome> stored_outcome(const ReadRows& rows, const std::string& request_id);
/// Keeps an outcome and forgets the oldest. Changes no revision: nothing that a client sees has
/// changed.
void store_outcome(Rows& rows, const std::string& request_id, const Outcome& outcome,
                   const ApplyTime& time);

}  // namespace conclave::daemon
