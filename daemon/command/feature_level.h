#pragma once

/// Which kinds of commands and rows there may be. A leader raises the level of the state when
/// an operator or an authorised write asks for more, and every server has a version that knows it.

#include <cstdint>

namespace conclave::daemon {

/// What a new state begins with, and what every version can apply.
inline constexpr std::uint64_t first_feature_level = 1;
/// The largest feature level that this version can apply; an entry that needs more stops the
/// server.
inline constexpr std::uint64_t supported_feature_level = 8;
/// From here on the state may hold what access control consists of, and the cluster's authority.
inline constexpr std::uint64_t access_control_level = 2;
/// From here on it may hold locks with a queue (daemon/state/locks/lock.h), and keys may be added
/// to.
inline constexpr std::uint64_t locks_level = 3;
/// From here on changes keep what was before them, who made them and when
/// (daemon/tables/changes.h).
inline constexpr std::uint64_t history_level = 4;
/// From here on it may hold queues of tasks, and keys that end by themselves.
inline constexpr std::uint64_t queues_level = 4;
/// From here on any command may depend on a lock and its token (Command::lock).
inline constexpr std::uint64_t fenced_commands_level = 5;
/// From here on a lock may be a token bucket.
inline constexpr std::uint64_t buckets_level = 5;
/// From here on prefixes may have a longer past (daemon/tables/history/retention.h).
inline constexpr std::uint64_t retention_level = 5;
/// From here on the change of a service instance names its node (ChangeRow::node).
inline constexpr std::uint64_t named_nodes_level = 6;
/// From here on keys have trails (daemon/tables/history/version_chain.h).
inline constexpr std::uint64_t version_chains_level = 6;
/// From here on rows of the catalog leave versions (daemon/tables/history/catalog_versions.h).
inline constexpr std::uint64_t catalog_versions_level = 7;
/// Release 0.3.0. A request id belongs to its token, a restore takes its revision from the clock
/// (Restore::revision_floor), and the CA may be replaced. There are carriers, provisional and
/// revoked claims, jobs that run once, and commands that purge and trim the history.
inline constexpr std::uint64_t release_0_3_level = 8;

}  // namespace conclave::daemon
