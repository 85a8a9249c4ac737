#pragma once

/// Decides from the servers' digests which of them differ. Pure.
///
/// A server differs only from a majority of the voters whose states are equal and intact. Learners
/// are compared, but are not part of that majority. Without such a majority no server differs, so
/// a cause that all servers share makes none of them give up its data
/// (daemon/server/rejoin.h).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/verification.h"
#include "daemon/operations/verification/digest.h"
#include "raft/core/types.h"

namespace conclave::daemon {

/// Limits of the ranges that a verdict lists for one server.
inline constexpr std::size_t reported_ranges_max = 16;
inline constexpr std::size_t reported_ranges_per_table_max = 3;

/// What the leader got from one server.
struct ServerDigest {
  std::string id;
  std::string name = {};
  raft::Incarnation incarnation = {};
  std::string version = {};
  std::optional<StateDigest> digest = {};
  std::string problem = {};  ///< Why there is no digest.
};

/// The verdict lists the servers of `configuration`. Digests of others are ignored.
api::Verdict judge_digests(std::uint64_t number, const raft::Configuration& configuration,
                           const std::vector<ServerDigest>& digests);

/// The verdict's entry if this data directory must be replaced, else nullptr.
const api::VerifiedServer* find_differing(const api::Verdict& verdict, const std::string& id,
                                          const raft::Incarnation& incarnation);

/// In a disagreement that found this data directory damaged: the ids of the intact voters. They are
/// better leaders, because no server accepts a snapshot of a damaged state.
std::vector<std::string> better_leaders(const api::Verdict& verdict, const std::string& id,
                                        const raft::Incarnation& incarnation);

}  // namespace conclave::daemon
