#pragma once

/// The replicated state machine: a pure function of the rows, a command and the entry's time. No
/// clock, no randomness, no I/O, no hash order; equal inputs give equal rows and equal outcomes on
/// every server.
///
/// A refused command leaves nothing behind: one that can still be refused after its first write
/// runs on an overlay of `rows`, the others check everything first. commands.h lists what each kind
/// of command does, and in which file.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "daemon/core/command/command.h"
#include "daemon/core/state/change_set.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// Writes what an empty database begins with (revision 1, feature level 1), unless it is there.
/// Called before the first apply.
void initialise_state(Rows& rows);

/// Stores the cluster time of an apply batch's last entry, so that time goes on from there after a
/// restart. Called once per batch, before its commit.
void record_time(const ApplyTime& time, Rows& rows);
/// What record_time() stored last; 0 = nothing.
std::uint64_t stored_cluster_time_ms(const ReadRows& rows);
/// The replicated feature level.
std::uint64_t feature_level(const ReadRows& rows);
/// The revision: of the last command that changed something.
std::uint64_t stored_revision(const ReadRows& rows);

/// Applies one command. `changes` gains the touched topics and the new revision when something
/// changed. It belongs to one batch, in which nothing else changes `rows`.
///
/// From atomic_steps_level on, a command that meets an unfinished removal changes nothing and gets
/// Outcome::awaited_job.
Outcome apply(const Command& command, const ApplyTime& time, Rows& rows, ChangeSet& changes);

/// Removals that a new leader has to go on with in ContinueJob commands, by their ids, oldest
/// first.
std::vector<std::uint64_t> open_jobs(const ReadRows& rows);

// --- txn.cc: transactions that only read are answered without a log entry

/// Limits of the results of one transaction, in entries and bytes of values. A get-tree that goes
/// beyond them is an error of that operation.
inline constexpr std::size_t txn_results_max = 4096;
inline constexpr std::size_t txn_results_bytes_max = 16 << 20;

/// True if no operation can change anything.
bool is_read_only(const Txn& txn);
/// What apply() would answer to a read-only transaction.
Outcome read_txn(const Txn& txn, const ReadRows& rows);

}  // namespace conclave::daemon
