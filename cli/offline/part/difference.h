#pragma once

/// The writes that make a part of the cluster equal to a part of a snapshot. Pure.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "daemon/state/restore/part.h"

namespace conclave::cli {

/// By their keys in the cluster.
using PartIndex = std::map<std::string, daemon::PartEntry, std::less<>>;

struct PartDifference {
  /// In an order in which they can be made. One with version 0 creates its key.
  std::vector<daemon::PartEntry> writes = {};
  std::uint64_t equal = 0;
  std::uint64_t held = 0;  ///< Left alone, because a session, lease or lock has them on one side.
  std::vector<std::string> changed_acls = {};  ///< The protected znodes that get another ACL.
};

struct DifferenceRules {
  bool is_tree = false;       ///< A znode is deleted only with all its children.
  bool only_missing = false;  ///< Keys that the cluster has stay as they are.
  /// Keys that it refuses stay as they are too.
  std::function<bool(const std::string& key)> is_chosen = [](const std::string&) { return true; };
};

/// `wanted` has contents, and `present` digests.
PartDifference difference_of(PartIndex wanted, const PartIndex& present,
                             const DifferenceRules& rules);

/// The key that `key`, which lies in the part `from`, has in the part `to`.
std::string moved_key(const std::string& key, const daemon::StatePart& from, const std::string& to);

}  // namespace conclave::cli
