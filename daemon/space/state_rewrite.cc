#include "daemon/space/state_rewrite.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "daemon/replica/snapshot_transfer.h"
#include "daemon/space/shrink_rules.h"
#include "daemon/store/online_copy.h"

namespace conclave::daemon {
namespace {

/// The main loop copies the last changes itself, if they are as few as this.
constexpr std::size_t final_keys_max = 512;
constexpr std::uint64_t final_bytes_max = 1 << 20;
/// It also does so after so many steps, because a published copy cannot be given up.
constexpr int catch_up_steps_max = 64;
/// Bounds the memory for changed keys, if the copy cannot keep up with the writes.
constexpr std::size_t changed_keys_max = 1'000'000;
constexpr Nanos log_poll_interval = std::chrono::milliseconds(5);

/// The snapshot thread shares this, and may outlive the task at a shutdown.
struct Rewrite {
  std::optional<OnlineCopy> copy;
  std::optional<CopySource> source;
  bool is_whole = false;
};

Result<void> check_going_on(const RewriteParts& parts) {
  if (parts.jobs.is_stopped()) return fail(ErrorCode::unavailable, "the server is shutting down");
  if (parts.snapshots.has_waiting_builds())
    return fail(ErrorCode::unavailable, "a snapshot is being installed");
  if (parts.store.usage().disk_free_bytes < parts.free_space_min_bytes)
    return fail(ErrorCode::failed, Reason::no_space, "the disk ran out of space for the copy");
  if (CopyingStore::of(parts.store).changed_keys().keys.size() > changed_keys_max)
    return fail(ErrorCode::unavailable, "the copy cannot keep up with the writes");
  return {};
}

Task<Result<void>> run_blocking(const RewriteParts& parts, std::function<Result<void>()> work) {
  return on_snapshot_thread(&parts.jobs.loop(), &parts.snapshots, std::move(work));
}

Task<Result<void>> copy_step(const RewriteParts& parts, const std::shared_ptr<Rewrite>& rewrite) {
  rewrite->source.emplace(CopyingStore::of(parts.store).next_source());
  return run_blocking(parts, [rewrite, store = &parts.store]() -> Result<void> {
    const CopySource source = *std::exchange(rewrite->source, std::nullopt);
    if (!rewrite->copy) {
      CONCLAVE_TRY_ASSIGN(auto builder, store->begin_generation());
      rewrite->copy.emplace(std::move(builder));
    }
    CONCLAVE_TRY_ASSIGN(rewrite->is_whole, rewrite->copy->step(source));
    return {};
  });
}

Task<Result<void>> copy_and_publish(RewriteParts parts, std::shared_ptr<Rewrite> rewrite) {
  CopyingStore& store = CopyingStore::of(parts.store);
  while (!rewrite->is_whole) {
    CONCLAVE_CO_TRY(check_going_on(parts));
    CONCLAVE_CO_TRY(co_await copy_step(parts, rewrite));
  }
  store.keep_log();
  for (;;) {
    CONCLAVE_CO_TRY(check_going_on(parts));
    if (store.is_logged()) break;
    co_await parts.jobs.sleep(log_poll_interval);
  }
  std::function<Result<void>()> publish = [rewrite] { return rewrite->copy->publish(); };
  co_return co_await run_blocking(parts, std::move(publish));
}

bool has_few_changes(const CopyingStore& store) {
  const ChangedKeys& changed = store.changed_keys();
  return changed.keys.size() <= final_keys_max && changed.written_bytes <= final_bytes_max;
}

}  // namespace

Task<Result<void>> rewrite_state(RewriteParts parts) {
  CONCLAVE_CO_TRY(check_room_for_copy(parts.store.usage(), parts.free_space_min_bytes));
  if (!parts.snapshots.pause_builds())
    co_return fail(ErrorCode::unavailable, "a snapshot is being installed");
  CopyingStore& store = CopyingStore::of(parts.store);
  const auto rewrite = std::make_shared<Rewrite>();
  Result<void> done = co_await copy_and_publish(parts, rewrite);
  if (!done) {
    store.abandon_copy();
    // A build uses the same directory. It follows on the same thread, so it finds that removed.
    parts.snapshots.on_worker([rewrite] { rewrite->copy.reset(); });
    parts.snapshots.resume_builds();
    co_return done;
  }
  for (int steps = 0; steps < catch_up_steps_max; ++steps) {
    if (parts.jobs.is_stopped() || has_few_changes(store)) break;
    CONCLAVE_CO_TRY(co_await copy_step(parts, rewrite));  // An error ends the process instead.
  }
  // The store may be closed by now. The next start opens the copy, and replays the log.
  if (parts.jobs.is_stopped()) co_return done;
  store.switch_to(*rewrite->copy);
  parts.snapshots.resume_builds();
  co_return done;
}

}  // namespace conclave::daemon
