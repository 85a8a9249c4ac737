#include "daemon/operations/backup/outlived.h"

#include <map>

#include "base/core/epoch.h"

namespace conclave::daemon::backup {
namespace {

/// Later times come from a wrong clock, and prove nothing.
constexpr Nanos writer_lead_max = std::chrono::minutes(1);

struct EpochExtent {
  std::uint64_t first_index = UINT64_MAX;
  std::uint64_t last_index = 0;
  Nanos end{};
};

}  // namespace

std::set<std::uint64_t> outlived_epochs(const Inventory& inventory, Nanos now) {
  std::map<std::uint64_t, EpochExtent> extents;
  const auto add = [&](Position position, Nanos time) {
    EpochExtent& extent = extents[position.epoch];
    extent = {std::min(extent.first_index, position.index),
              std::max(extent.last_index, position.index), std::max(extent.end, time)};
  };
  std::set<std::uint64_t> restorable;
  for (const StoredSnapshot& one : inventory.snapshots) {
    add(one.position, one.time);
    restorable.insert(one.position.epoch);
  }
  for (const StoredIncremental& one : inventory.incrementals) add(one.through, one.until);
  std::set<std::uint64_t> outlived;
  for (const auto& [epoch, extent] : extents) {
    for (const std::uint64_t lower : restorable) {
      if (lower >= epoch || epoch < first_random_epoch) break;
      const EpochExtent& other = extents.at(lower);
      // A predecessor whose clock was ahead has later times too, but no later entries.
      const bool is_rival =
          recoveries_in(lower) == recoveries_in(epoch) || other.last_index > extent.first_index;
      if (is_rival && other.end > extent.end && other.end <= now + writer_lead_max)
        outlived.insert(epoch);
    }
  }
  return outlived;
}

}  // namespace conclave::daemon::backup
