#pragma once

/// The writes that make a part of the cluster equal to a part of a snapshot. Pure.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "daemon/core/state/restore/part.h"

namespace conclave::cli {

/// By their keys in the cluster.
using PartIndex = std::map<std::string, daemon::PartEntry, std::less<>>;

struct PartDifference {
  /// In an order in which they can be made. One with version 0 creates its key.
  std::vector<daemon::PartEntry> writes = {};
  std::uint64_t equal = 0;
  std::uint64_t held = 0;  ///< Left alone, because a session, lease or lock has them on one side.
  std::vector<std::string> changed_acls = {};  ///< The protected znodes that get another ACL.
  /// Znodes that keep their content, but whose next sequential child could get a name that was
  /// used. Each has the sequence number that it needs before the writes.
  std::map<std::string, std::int64_t> low_counters = {};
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

/// Whether `key` only continues the last word of `prefix`, as tmpl/x does with tmp.
bool is_neighbour_of(std::string_view key, std::string_view prefix);

/// The key that `key`, which lies in the part `from`, has in the part `to`.
std::string moved_key(const std::string& key, const daemon::StatePart& from, const std::string& to);

}  // namespace conclave::cli
