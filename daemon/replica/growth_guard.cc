#include "daemon/replica/growth_guard.h"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::daemon {
namespace {

/// A row, and its copy in the table of changes.
constexpr std::uint64_t copies_in_state = 2;
/// These, and the log.
constexpr std::uint64_t copies_on_disk = 3;

}  // namespace

bool adds_to_state(const Command& command) {
  return visit_body([](const auto& body) { return body.adds_to_state(); }, command.body);
}

bool GrowthGuard::sample(const Store::Usage& usage, std::uint64_t pending_bytes) {
  const bool refused = refusal_.has_value();
  usage_ = usage;
  grown_bytes_ = pending_bytes;
  refusal_ = judge();
  return refused != refusal_.has_value();
}

std::optional<std::string> GrowthGuard::judge() const {
  if (!usage_) return std::nullopt;
  const std::uint64_t taken = usage_->data_bytes + copies_in_state * grown_bytes_;
  const std::uint64_t used_up = std::min(usage_->disk_free_bytes, copies_on_disk * grown_bytes_);
  const std::uint64_t free = usage_->disk_free_bytes - used_up;
  if (quota_bytes_ != 0 && taken > quota_bytes_) {
    return fmt::format(
        "the state uses {} bytes and its quota is {} (quota_bytes): delete keys, sessions or "
        "services (deletes are still allowed), retain less history (`conclave operator history`), "
        "or raise the quota",
        taken, quota_bytes_);
  }
  // LMDB's file never shrinks, so deleting frees no disk space. But the file does not grow while it
  // has unused pages, and then half the reserve is enough.
  const bool has_unused_pages = usage_->file_bytes > taken + free_space_min_bytes_;
  if (has_unused_pages ? usage_->disk_free_bytes < free_space_min_bytes_ / 2
                       : free < free_space_min_bytes_) {
    return fmt::format(
        "only {} bytes are free on the data directory's disk, and {} are reserved "
        "(free_space_min_bytes): free some space, or delete keys (deletes are still allowed)",
        free, free_space_min_bytes_);
  }
  return std::nullopt;
}

Result<void> GrowthGuard::admit(const Command& command, std::uint64_t bytes) {
  if (!adds_to_state(command)) return {};
  grown_bytes_ += bytes;
  const auto refusal = refusal_ ? refusal_ : judge();
  if (!refusal) return {};
  grown_bytes_ -= bytes;
  return fail(ErrorCode::failed, Reason::no_space, "write refused: " + *refusal);
}

}  // namespace conclave::daemon
