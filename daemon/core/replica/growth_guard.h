#pragma once

/// Refuses commands that add to the state when the quota or the free disk space is used up. It does
/// so before they reach the log, so that there is always room for what frees space. Between two
/// samples it counts what it admits, so that a burst is refused in time; it recovers by itself with
/// the next sample. Main thread.
///
/// What passes depends on the command's class (daemon/core/quota/space_class.h). R is
/// reserve_bytes().
///
///   class          at a full quota                           on a nearly full disk
///   removal        always                                    while it fits (delete_growth.h)
///   health         always                                    down to 1/4 of the reserved bytes
///   shrinking      always                                    down to 1/2 of it
///   small_rewrite  while the history takes less than R       down to 1/2 of it
///   rewrite        while it takes less than 3/4 of R         down to 1/2 of it
///   reserved       up to R beyond the quota and the history  down to 1/2 of it
///   data           never                                     never

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/core/result.h"
#include "daemon/core/command/command.h"
#include "daemon/core/quota/advice.h"
#include "daemon/core/quota/space_class.h"
#include "daemon/core/replica/options.h"
#include "daemon/core/store/disk_budget.h"
#include "daemon/core/store/store.h"
#include "raft/core/disk_health.h"

namespace conclave::daemon {

/// True for commands that may leave more in the state than they found.
bool adds_to_state(const Command& command);

/// How far sessions, leases and locks may go beyond that quota.
std::uint64_t reserve_bytes(std::uint64_t quota_bytes);

class GrowthGuard {
 public:
  /// `store` is read only when space is short. Without one, all that may grow counts as data.
  GrowthGuard(std::uint64_t quota_bytes, std::uint64_t free_space_min_bytes, Store* store = nullptr)
      : quota_bytes_(quota_bytes), free_space_min_bytes_(free_space_min_bytes), store_(store) {}

  /// `advise` says what fills a state of that size, for the refusals that a delete can end.
  void set_advisor(std::function<SpaceAdvice(double state_bytes)> advise) {
    advise_ = std::move(advise);
  }

  /// Takes note of a sample, and of the bytes of commands that are admitted and not applied yet;
  /// true when refusing began or ended with it.
  bool sample(const Store::Usage& usage, std::uint64_t pending_bytes = 0);
  /// `bytes`: what the command takes when encoded. ErrorCode::failed with a sentence that names the
  /// limit and the way out. Never call it inside a batch of the store.
  Result<void> admit(const Command& command, std::uint64_t bytes = 0);
  /// Refuses a removal for which the disk has no room. `rows`: its estimated work.
  Result<void> admit_removal(const CommandBody& body, std::uint64_t rows) const;
  /// The part of admit() that follows when a write of data would not fit.
  Result<void> admit_beyond_limit(SpaceClass kind, std::uint64_t bytes,
                                  std::uint64_t history_bytes);
  /// That sentence, while data is refused as of the last sample.
  const std::optional<std::string>& refusal() const { return refusal_; }
  /// As of the last sample. The quota does not count, because all servers hold the same state.
  raft::DiskSpace disk_space() const;
  const DiskBudget& budget() const { return budget_; }

 private:
  /// The size of the state once commands of `bytes` more are applied.
  std::uint64_t taken_after(std::uint64_t bytes) const;
  /// The free disk space that commands of this class must leave.
  std::uint64_t free_bytes_min(SpaceClass kind) const;
  std::string disk_refusal() const;
  /// The sentences that name the largest keyspace, and the command that deletes from it.
  std::string advice(bool may_save_snapshot) const;
  bool fits_quota(SpaceClass kind, std::uint64_t bytes, std::uint64_t history_bytes) const;
  bool fits_disk(SpaceClass kind, std::uint64_t bytes) const;
  /// The sentence, if such a command would reach a limit now.
  std::optional<std::string> judge(SpaceClass kind, std::uint64_t bytes,
                                   std::uint64_t history_bytes = 0) const;

  std::uint64_t quota_bytes_;
  std::uint64_t free_space_min_bytes_;
  Store* store_;
  std::optional<Store::Usage> usage_;  ///< Last sample.
  std::uint64_t grown_bytes_ = 0;      ///< Admitted and not in it.
  std::uint64_t rewritten_bytes_ = 0;  ///< Admitted beyond a limit, and replacing other bytes.
  std::optional<std::string> refusal_;
  DiskBudget budget_{{}, 0};
  std::function<SpaceAdvice(double)> advise_;
};

}  // namespace conclave::daemon
