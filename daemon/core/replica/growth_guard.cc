#include "daemon/core/replica/growth_guard.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/humanize.h"
#include "daemon/core/quota/delete_growth.h"

namespace conclave::daemon {
namespace {

/// A write is stored twice: as a row, and in the table of changes.
constexpr std::uint64_t copies_in_state = 2;
/// The disk holds the two copies in the state, and a third in the Raft log.
constexpr std::uint64_t copies_on_disk = 3;

constexpr std::uint64_t reserve_bytes_min = 16 << 20;
constexpr std::uint64_t reserve_bytes_max = 256 << 20;
/// Minimum charge for a session or lock, whose index rows take more space than its short command.
constexpr std::uint64_t reserved_command_bytes_min = 256;
/// Check results are accepted while this much disk is free, even if the operator reserves more.
constexpr std::uint64_t health_free_bytes_max = 64 << 20;
/// A removal estimated at more rows than this needs disk space for a full removal step.
constexpr std::uint64_t small_removal_rows_max = 256;

std::string space_text(std::uint64_t bytes) { return bytes_in_words(static_cast<double>(bytes)); }

std::string batch_advice(std::uint64_t keys) {
  return "write refused: the disk has no room for the events of this delete: delete at most " +
         counted(keys, "key") + " at a time, with a longer prefix or with `etcdctl del FIRST END`";
}

}  // namespace

bool adds_to_state(const Command& command) { return may_grow(command.body); }

std::uint64_t reserve_bytes(std::uint64_t quota_bytes) {
  return std::clamp(quota_bytes / 8, reserve_bytes_min, reserve_bytes_max);
}

bool GrowthGuard::sample(const Store::Usage& usage, std::uint64_t pending_bytes) {
  const bool refused = refusal_.has_value();
  usage_ = usage;
  budget_ = DiskBudget(usage, free_space_min_bytes_);
  grown_bytes_ = pending_bytes;
  rewritten_bytes_ = 0;
  refusal_ = refusal_for(SpaceClass::data, 0);
  return refused != refusal_.has_value();
}

std::uint64_t GrowthGuard::taken_after(std::uint64_t bytes) const {
  return usage_->data_bytes + copies_in_state * (grown_bytes_ + bytes);
}

bool GrowthGuard::fits_disk(SpaceClass kind, std::uint64_t bytes) const {
  const std::uint64_t free = usage_->disk_free_bytes;
  const std::uint64_t taken = copies_on_disk * (grown_bytes_ + rewritten_bytes_ + bytes);
  return free - std::min(free, taken) >= free_bytes_min(kind);
}

std::uint64_t GrowthGuard::free_bytes_min(SpaceClass kind) const {
  const std::uint64_t all = budget_.reserved_bytes();
  if (kind == SpaceClass::health) return std::min(all / 4, health_free_bytes_max);
  return kind == SpaceClass::data ? all : all / 2;
}

std::string GrowthGuard::advice(bool may_save_snapshot) const {
  if (!advise_) return "";
  const SpaceAdvice found = advise_(static_cast<double>(usage_->data_bytes));
  if (found.needs_snapshot && !may_save_snapshot) return ". " + found.finding;
  return fmt::format(". {} Run `{}`", found.finding, found.command);
}

/// The error message for a full disk. It suggests deleting data only if that would help.
std::string GrowthGuard::disk_refusal() const {
  const std::string facts = fmt::format(
      "only {} are free on the data directory's disk, and {} are reserved (free_space_min_bytes)",
      space_text(usage_->disk_free_bytes), space_text(budget_.reserved_bytes()));
  if (budget_.bytes_to_free() == 0)
    return facts + ": the writes under way may need the rest; try again, or enlarge the disk";
  std::string text =
      fmt::format("{}: free {} on that disk", facts, space_text(budget_.bytes_to_free()));
  if (const std::uint64_t bytes = budget_.bytes_to_delete(); bytes != 0)
    text += fmt::format(", or delete about {} of data{}", space_text(bytes), advice(false));
  return text;
}

raft::DiskSpace GrowthGuard::disk_space() const {
  if (!usage_) return raft::DiskSpace::enough;
  const std::uint64_t needed = budget_.reserved_bytes();
  if (usage_->disk_free_bytes < needed) return raft::DiskSpace::none;
  const std::uint64_t margin = std::min(free_space_min_bytes_, nearly_full_margin_bytes);
  return usage_->disk_free_bytes - needed < margin ? raft::DiskSpace::low : raft::DiskSpace::enough;
}

/// Whether the quota admits the command. Rewrites and `reserved` commands have separate allowances
/// beyond it, so neither can use up the other's. The history counts only against that for rewrites.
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

std::optional<std::string> GrowthGuard::refusal_for(SpaceClass kind, std::uint64_t bytes,
                                                    std::uint64_t history_bytes) const {
  if (!usage_) return std::nullopt;
  if (!fits_quota(kind, bytes, history_bytes)) {
    return fmt::format(
        "the state uses {} bytes and its quota is {} (quota_bytes){}: delete data (deletes are "
        "still allowed), retain less history (`conclave operator history`), or raise the quota{}",
        taken_after(bytes), quota_bytes_,
        kind == SpaceClass::data ? "" : ", and the reserve beyond it is used up", advice(true));
  }
  if (!fits_disk(kind, bytes)) return disk_refusal();
  return std::nullopt;
}

Result<void> GrowthGuard::admit_removal(const CommandBody& body, std::uint64_t rows) const {
  const bool is_small = rows <= small_removal_rows_max;
  // Refuse only key deletes. Sessions and leases must end, so their steps wait for space instead.
  if (!usage_ || (is_small && budget_.fits_small_delete()) || !deletes_keys(body)) return {};
  const std::uint64_t room = budget_.fits_removal_step() ? budget_.room_for_delete() : 0;
  const auto* const txn = budget_.fits_small_delete() ? etcd_txn_in(body) : nullptr;
  // Skip the estimate if there is room for the whole state, because no delete needs more.
  if (txn != nullptr && store_ != nullptr && room < usage_->data_bytes) {
    const auto reader = store_->make_reader();
    if (const auto keys = etcd_delete_limit(*txn, reader->open().rows(), room))
      return fail(ErrorCode::too_large, Reason::no_space, batch_advice(*keys));
  }
  if (budget_.fits_removal_step()) return {};
  return fail(ErrorCode::failed, Reason::no_space, "write refused: " + disk_refusal());
}

Result<void> GrowthGuard::admit(const Command& command, std::uint64_t bytes) {
  if (!adds_to_state(command)) return {};
  if (!usage_ ||
      (!refusal_ && fits_quota(SpaceClass::data, bytes, 0) && fits_disk(SpaceClass::data, bytes))) {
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
      kind == SpaceClass::data && refusal_ ? refusal_ : refusal_for(kind, bytes, history_bytes);
  if (refusal) return fail(ErrorCode::failed, Reason::no_space, "write refused: " + *refusal);
  (kind >= SpaceClass::reserved ? grown_bytes_ : rewritten_bytes_) += bytes;
  return {};
}

}  // namespace conclave::daemon
