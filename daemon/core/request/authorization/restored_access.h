#pragma once

/// Decides which tokens and policies apply after a restore. They come from the snapshot, except for
/// the following, which the current cluster keeps:
///
///   - all tokens and policies, if the snapshot has no tokens, or see RestoreTarget::keeps_shared;
///   - the secrets of node tokens, which never come from a snapshot;
///   - the admin token (api/acl/admin_token.h), or the fact that there is none;
///   - the management token of the operator that runs the restore, and all management
///     tokens if the snapshot has none;
///   - the anonymous token's policies, if the snapshot gives it no permissions;
///   - the primary's deletions, see RestoreTarget::follows_primary;
///   - the fact that `acl bootstrap` was used.
///
/// The server that receives the snapshot decides this once and writes the result into the file, so
/// all servers apply the same rows, whatever their version. The functions are pure.

#include <string>
#include <vector>

#include "api/model/security.h"
#include "base/core/duration.h"
#include "daemon/core/store/memory_rows.h"

namespace conclave::daemon {

/// The cluster that the snapshot is restored into.
struct RestoreTarget {
  MemoryRows rows;  ///< access_rows_of() its state.
  std::vector<api::RevokedNode> revoked;
  bool has_access_control = false;
  std::string operator_token;  ///< Secret.
  Nanos now{};                 ///< Unix time.
  /// The linked datacenters that have the same global tokens.
  std::vector<std::string> sharers = {};
  /// With sharers, no token or policy goes back: a revoked one would work again in all of them.
  bool keeps_shared = false;
  /// It is a secondary datacenter, and the snapshot is its own. If it was a primary then, its
  /// global objects have since become copies, and must not return as objects that no primary can
  /// delete.
  bool follows_primary = false;
};

struct RestoredAccess {
  MemoryRows rows;                 ///< Replace the snapshot's ACL rows.
  std::vector<std::string> notes;  ///< For api::RestorePlan.
};

/// `snapshot` holds access_rows_of() the snapshot. restored_objects.h has the other protocols.
RestoredAccess restore_access(const MemoryRows& snapshot, const RestoreTarget& target,
                              bool is_consul_format = false);

/// Abbreviates a list of names for the restore notes: "a, b and 7 more".
std::string some_of(const std::vector<std::string>& names, std::size_t named_max = 20);

}  // namespace conclave::daemon
