#include "daemon/core/replica/growth_guard.h"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::daemon {
namespace {

/// A row, and its copy in the table of changes.
constexpr std::uint64_t copies_in_state = 2;
/// These, and the log.
constexpr std::uint64_t copies_on_disk = 3;
/// Disks that fill up together differ by less than this.
constexpr std::uint64_t low_space_margin_bytes = 64 << 20;

constexpr std::uint64_t reserve_bytes_min = 16 << 20;
constexpr std::uint64_t reserve_bytes_max = 256 << 20;
/// A session or a lock has index rows, so it takes more than its short command.
constexpr std::uint64_t reserved_command_bytes_min = 256;
/// Check results pass while this much of the disk is free, however much the operator reserves.
constexpr std::uint64_t health_free_bytes_max = 64 << 20;

}  // namespace

bool adds_to_state(const Command& command) { return may_grow(command.body); }

std::uint64_t reserve_bytes(std::uint64_t quota_bytes) {
  return std::clamp(quota_bytes / 8, reserve_bytes_min, reserve_bytes_max);
}

bool GrowthGuard::sample(const Store::Usage& usage, std::uint64_t pending_bytes) {
  const bool refused = refusal_.has_value();
  usage_ = usage;
  grown_bytes_ = pending_bytes;
  rewritten_bytes_ = 0;
  refusal_ = judge(SpaceClass::data, 0);
  return refused != refusal_.has_value();
}

std::uint64_t GrowthGuard::taken_after(std::uint64_t bytes) const {
  return usage_->data_bytes + copies_in_state * (grown_bytes_ + bytes);
}

/// The file does not grow while it has unused pages, so commands then take no disk space.
std::uint64_t GrowthGuard::free_after(std::uint64_t bytes) const {
  const std::uint64_t free = usage_->disk_free_bytes;
  if (usage_->file_bytes > taken_after(bytes) + free_space_min_bytes_) return free;
  return free - std::min(free, copies_on_disk * (grown_bytes_ + rewritten_bytes_ + bytes));
}

/// Deleting frees no disk space until the file is defragmented. But while the file has unused
/// pages, less free space is enough.
std::uint64_t GrowthGuard::free_bytes_min(SpaceClass kind, std::uint64_t taken) const {
  const std::uint64_t all = free_space_min_bytes_;
  const bool has_unused_pages = usage_->file_bytes > taken + all;
  if (kind == SpaceClass::health) return std::min(all / 4, health_free_bytes_max);
  if (kind == SpaceClass::data) return has_unused_pages ? all / 2 : all;
  return has_unused_pages ? all / 8 * 3 : all / 2;
}

raft::DiskSpace GrowthGuard::disk_space() const {
  if (!usage_) return raft::DiskSpace::enough;
  const std::uint64_t needed = free_bytes_min(SpaceClass::data, usage_->data_bytes);
  if (usage_->disk_free_bytes < needed) return raft::DiskSpace::none;
  const std::uint64_t margin = std::min(free_space_min_bytes_, low_space_margin_bytes);
  return usage_->disk_free_bytes - needed < margin ? raft::DiskSpace::low : raft::DiskSpace::enough;
}

/// The history that rewrites cause does not count against the reserve, so that neither class can
/// use up the other's room.
bool GrowthGuard::fits_quota(SpaceClass kind, std::uint64_t bytes,
                             std::uint64_t history_bytes) const {
  if (quota_bytes_ == 0 || taken_after(bytes) <= quota_bytes_) return true;
  const std::uint64_t reserve = reserve_bytes(quota_bytes_);
  const std::uint64_t history_after = history_bytes + rewritten_bytes_ + bytes;
  if (kind == SpaceClass::rewrite) return history_after <= reserve / 4 * 3;
  if (kind == SpaceClass::small_rewrite) return history_after <= reserve;
  if (kind == SpaceClass::reserved)
    return taken_after(bytes) <= quota_bytes_ + reserve + std::min(history_bytes, reserve);
  return kind != SpaceClass::data;
}

std::optional<std::string> GrowthGuard::judge(SpaceClass kind, std::uint64_t bytes,
                                              std::uint64_t history_bytes) const {
  if (!usage_) return std::nullopt;
  if (!fits_quota(kind, bytes, history_bytes)) {
    return fmt::format(
        "the state uses {} bytes and its quota is {} (quota_bytes){}: delete data (deletes are "
        "still allowed), retain less history (`conclave operator history`), or raise the quota",
        taken_after(bytes), quota_bytes_,
        kind == SpaceClass::data ? "" : ", and the reserve beyond it is used up");
  }
  if (free_after(bytes) < free_bytes_min(kind, taken_after(bytes))) {
    return fmt::format(
        "only {} bytes are free on the data directory's disk, and {} are reserved "
        "(free_space_min_bytes): free some space, or delete data (deletes are still allowed)",
        free_after(bytes), free_space_min_bytes_);
  }
  return std::nullopt;
}

Result<void> GrowthGuard::admit(const Command& command, std::uint64_t bytes) {
  if (!adds_to_state(command)) return {};
  if (!refusal_ && !judge(SpaceClass::data, bytes)) {
    grown_bytes_ += bytes;
    return {};
  }
  if (store_ == nullptr) return admit_beyond_limit(SpaceClass::data, bytes, 0);
  const auto reader = store_->make_reader();
  const ReadSnapshot state = reader->open();
  return admit_beyond_limit(space_class_of(command.body, state.rows()), bytes,
                            history_bytes_of(state.rows()));
}

Result<void> GrowthGuard::admit_beyond_limit(SpaceClass kind, std::uint64_t bytes,
                                             std::uint64_t history_bytes) {
  if (kind == SpaceClass::removal) return {};
  if (kind == SpaceClass::reserved) bytes = std::max(bytes, reserved_command_bytes_min);
  const auto refusal =
      kind == SpaceClass::data && refusal_ ? refusal_ : judge(kind, bytes, history_bytes);
  if (refusal) return fail(ErrorCode::failed, Reason::no_space, "write refused: " + *refusal);
  (kind >= SpaceClass::reserved ? grown_bytes_ : rewritten_bytes_) += bytes;
  return {};
}

}  // namespace conclave::daemon
