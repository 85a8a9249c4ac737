#pragma once

/// Which tokens and policies count after a restore. They are content, and come from the snapshot,
/// but some of them are the identity of this cluster, and stay:
///
///   - all of them, if the snapshot has no tokens;
///   - the secrets of the nodes' own tokens. No secret of a node comes from a snapshot;
///   - the management token of the operator that restores, and all management tokens if the
///   snapshot
///     has none;
///   - the anonymous token's policies, if the snapshot gives it no permission;
///   - that `acl bootstrap` was used.
///
/// The server that receives the snapshot decides this once and writes it into the file, so all
/// servers apply the same rows, whatever their version. Pure.

#include <string>
#include <vector>

#include "api/model/security.h"
#include "base/core/duration.h"
#include "daemon/store/memory_rows.h"

namespace conclave::daemon {

/// The cluster that is restored into.
struct RestoreTarget {
  MemoryRows rows;  ///< Meta and the tables of access control.
  std::vector<api::RevokedNode> revoked;
  bool has_access_control = false;
  std::string operator_token;  ///< Secret.
  Nanos now{};                 ///< Unix time.
};

struct RestoredAccess {
  MemoryRows rows;                 ///< In place of the snapshot's.
  std::vector<std::string> notes;  ///< For api::RestorePlan.
};

/// `snapshot`: its Meta and its tables of access control.
RestoredAccess restore_access(const MemoryRows& snapshot, const RestoreTarget& target);

/// "a, b and 7 more", for notes.
std::string some_of(const std::vector<std::string>& names);

}  // namespace conclave::daemon
