#pragma once

/// Locks with a queue: the one mechanism behind exclusive, shared and counted locks, several locks
/// at a time, elections and rate limits.
///
/// A *claim* is somebody who wants one or more locks, all or none. It arrives with TakeLock, waits,
/// holds all of them from the same moment on, and ends. Its number is the revision at which it
/// arrived. These are the rules:
///
///   places   Every claim says how many may hold a lock at the same time, itself included: 1 for an
///            exclusive lock, n for a counted one, any number for a shared one. It is granted only
///            if this is true for it and for all who hold the lock.
///   order    A claim is granted when nobody who arrived before it waits for one of its locks. So
///            nobody is overtaken, readers cannot keep out a writer, and there is no deadlock: the
///            claim that has waited longest waits for holders only.
///   token    Therefore those who hold a lock one after the other have rising numbers, and a
///            claim's number is its fencing token. A write that names lock and token
///            (Command::lock, KvVerb::check_fence) is carried out only while that claim holds the
///            lock.
///   stakes   A claim lasts as long as one of its stakes: a session, a time that is renewed, or a
///            connection, which counts as the carrier of the node that has it. An owner that takes
///            a lock again gets another stake in the same claim, and the lock is free when it has
///            been released as often. Provisional stakes do not count: their grant was never
///            delivered.
///   buckets  A claim with a refill time ends that long after the one that was granted before it,
///            or after now. So places come back one by one at a steady rate: a token bucket.
///
/// Whoever is to wake up is woken by a topic of his own claim, so that a release costs one wake-up
/// however many wait. Time is cluster time, and the leader proposes EndOverdue when a stake's time
/// is over (daemon/locks). A restore drops those who wait and revokes those who hold
/// (restore.h). Tokens of later claims are larger.

#include <cstddef>
#include <cstdint>
#include <string>

#include "daemon/state/step.h"

namespace conclave::daemon {

/// Names of locks and owners, and a holder's text, in bytes.
inline constexpr std::size_t lock_name_bytes_max = 1024;
inline constexpr std::size_t lock_text_bytes_max = 4096;
/// Locks of one claim, and its stakes.
inline constexpr std::size_t request_locks_max = 16;
inline constexpr std::size_t request_holds_max = 64;
/// Those who wait for one lock.
inline constexpr std::uint64_t lock_waiters_max = 65'536;
/// Shorter than this a client could not renew in time.
inline constexpr std::uint64_t lock_ttl_ms_min = 1000;
inline constexpr std::uint64_t lock_ttl_ms_max = 366ull * 24 * 3600 * 1000;
/// Each place of a bucket is a write, so nobody needs them faster.
inline constexpr std::uint64_t refill_us_min = 100;
inline constexpr std::uint64_t refill_us_max = 24ull * 3600 * 1000 * 1000;

/// The error of a TakeLock that names a session which does not exist.
std::string invalid_session_text(const std::string& session);
/// Why the command is refused; "" = it is not.
std::string lock_error(const ReadRows& rows, const TakeLock& command);
std::string lock_error(const RenewLock& command);
/// What is wrong with it as a claim to a place in a bucket; "" = nothing, or it is none.
std::string bucket_error(const TakeLock& command);

/// The commands, as parts of others. After a release, run_removals() grants the lock to the next.
Outcome take_lock(Step& step, const TakeLock& command);
bool release_lock(Step& step, const ReleaseLock& command);

// Parts of removals (removal.h). Each does one piece of the work; false: there is nothing left.
bool end_session_hold(Step& step, const std::string& session);
bool end_overdue_hold(Step& step, std::uint64_t through_ms);
/// Grants the lock to who has waited longest, if he can have it now.
bool serve_queue(Step& step, const std::string& lock);

/// Whether this command, which was just applied, may have given a lock to somebody who waited.
bool hands_lock_over(const Command& command, const ReadRows& rows);

}  // namespace conclave::daemon
