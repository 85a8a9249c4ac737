#include "daemon/backup/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/assert.h"
#include "base/core/utc.h"

namespace conclave::daemon::backup {
namespace {

/// "" if nothing in the inventory lies beyond `reach`.
std::string gap_after(const Reach& reach, const Inventory& inventory) {
  const auto piece =
      std::ranges::upper_bound(inventory.pieces, reach.position, {}, &StoredPiece::through);
  if (piece != inventory.pieces.end() && piece->through.epoch == reach.position.epoch) {
    return fmt::format("the changes of log entries {} to {} are missing (before {})",
                       reach.position.index + 1, piece->after, piece->name());
  }
  const bool goes_on =
      piece != inventory.pieces.end() || inventory.snapshots.back().position > reach.position;
  if (!goes_on) return {};
  return fmt::format("the changes after log entry {} are missing", reach.position.index);
}

}  // namespace

bool Reach::is_continued_by(const StoredPiece& piece) const {
  return piece.through.epoch == position.epoch && piece.after <= position.index &&
         piece.through.index >= position.index;
}

void Reach::extend(const StoredPiece& piece) {
  CONCLAVE_ASSERT_WHY(is_continued_by(piece), "a restore applies only contiguous pieces");
  position = piece.through;
  until = std::max(until, piece.until);
}

Reach reach_of(const StoredSnapshot& snapshot, std::span<const StoredPiece> pieces) {
  Reach reach = Reach::of(snapshot);
  for (const StoredPiece& piece : pieces) {
    if (reach.is_continued_by(piece)) reach.extend(piece);
  }
  return reach;
}

Result<void> check_reach(const Reach& reach, std::optional<Nanos> target,
                         const Inventory& inventory, const std::string& damage) {
  if (target && *target <= reach.until) return {};
  std::string why = gap_after(reach, inventory);
  if (!target && why.empty()) return {};
  if (!damage.empty()) why = damage;
  if (why.empty()) why = "the backups end before " + format_utc(*target);
  std::string message =
      fmt::format("{}. The last moment that can be reached is {}", why, format_utc(reach.until));
  const auto later = std::ranges::find_if(
      inventory.snapshots, [&](const StoredSnapshot& one) { return target && one.time > *target; });
  if (later != inventory.snapshots.end())
    message += ", and the next one is " + format_utc(later->time);
  return fail(ErrorCode::not_found, std::move(message));
}

std::vector<Window> windows_of(const Inventory& inventory) {
  std::vector<Window> windows;
  Reach reach;
  for (const StoredSnapshot& snapshot : inventory.snapshots) {
    if (windows.empty() || snapshot.position > reach.position) {
      reach = reach_of(snapshot, inventory.pieces);
      windows.push_back({snapshot.time, reach.until});
    }
    windows.back().until = std::max(windows.back().until, snapshot.time);
  }
  return windows;
}

Pruning plan_pruning(std::vector<StoredSnapshot> snapshots, Retention retention, Nanos now) {
  Pruning plan;
  std::uint64_t regular = 0;
  std::uint64_t for_gaps = 0;
  for (auto one = snapshots.rbegin(); one != snapshots.rend(); ++one) {
    if (!one->is_complete && plan.kept.empty()) continue;
    std::uint64_t& of_its_kind = one->fills_gap ? for_gaps : regular;
    const bool is_too_old = retention.max_age != Nanos{} && now - one->time > retention.max_age;
    const bool has_room = regular < retention.count && of_its_kind < retention.count;
    const bool is_kept = plan.kept.empty() || (one->is_complete && has_room && !is_too_old);
    of_its_kind += is_kept ? 1 : 0;
    (is_kept ? plan.kept : plan.expired).push_back(std::move(*one));
  }
  CONCLAVE_ASSERT_WHY(plan.expired.empty() || !plan.kept.empty(),
                      "pruning never removes the last complete snapshot");
  std::ranges::reverse(plan.kept);
  std::ranges::reverse(plan.expired);
  return plan;
}

bool is_before(const StoredPiece& piece, const StoredSnapshot& oldest) {
  return piece.through < oldest.position ||
         (piece.through == oldest.position && piece.until <= oldest.time);
}

}  // namespace conclave::daemon::backup
