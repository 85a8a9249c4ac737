#include "daemon/operations/space/state_rewrite.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "daemon/core/replica/snapshot_transfer.h"
#include "daemon/core/store/online_copy.h"
#include "daemon/operations/space/shrink_rules.h"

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

Result<void> check_going_on(const ServerCore* core) {
  if (core->jobs.is_stopped()) return fail(ErrorCode::unavailable, "the server is shutting down");
  if (core->snapshots.has_waiting_builds())
    return fail(ErrorCode::unavailable, "a snapshot is being installed");
  if (core->store.usage().disk_free_bytes < core->free_space_min_bytes)
    return fail(ErrorCode::failed, Reason::no_space, "the disk ran out of space for the copy");
  if (CopyingStore::of(core->store).changed_keys().keys.size() > changed_keys_max)
    return fail(ErrorCode::unavailable, "the copy cannot keep up with the writes");
  return {};
}

Task<Result<void>> run_blocking(const ServerCore* core, std::function<Result<void>()> work) {
  return on_snapshot_thread(&core->main, &core->snapshots, std::move(work));
}

Task<Result<void>> copy_step(const ServerCore* core, const std::shared_ptr<Rewrite>& rewrite) {
  rewrite->source.emplace(CopyingStore::of(core->store).next_source());
  return run_blocking(core, [rewrite, store = &core->store]() -> Result<void> {
    const CopySource source = *std::exchange(rewrite->source, std::nullopt);
    if (!rewrite->copy) {
      CONCLAVE_TRY_ASSIGN(auto builder, store->begin_generation());
      rewrite->copy.emplace(std::move(builder));
    }
    CONCLAVE_TRY_ASSIGN(rewrite->is_whole, rewrite->copy->step(source));
    return {};
  });
}

Task<Result<void>> copy_and_publish(const ServerCore* core, std::shared_ptr<Rewrite> rewrite) {
  CopyingStore& store = CopyingStore::of(core->store);
  while (!rewrite->is_whole) {
    CONCLAVE_CO_TRY(check_going_on(core));
    CONCLAVE_CO_TRY(co_await copy_step(core, rewrite));
  }
  store.keep_log();
  for (;;) {
    CONCLAVE_CO_TRY(check_going_on(core));
    if (store.is_logged()) break;
    co_await core->jobs.sleep(log_poll_interval);
  }
  std::function<Result<void>()> publish = [rewrite] { return rewrite->copy->publish(); };
  co_return co_await run_blocking(core, std::move(publish));
}

bool has_few_changes(const CopyingStore& store) {
  const ChangedKeys& changed = store.changed_keys();
  return changed.keys.size() <= final_keys_max && changed.written_bytes <= final_bytes_max;
}

}  // namespace

Task<Result<void>> rewrite_state(const ServerCore* core) {
  CONCLAVE_CO_TRY(check_room_for_copy(core->store.usage(), core->free_space_min_bytes));
  if (!core->snapshots.pause_builds())
    co_return fail(ErrorCode::unavailable, "a snapshot is being installed");
  CopyingStore& store = CopyingStore::of(core->store);
  const auto rewrite = std::make_shared<Rewrite>();
  Result<void> done = co_await copy_and_publish(core, rewrite);
  if (!done) {
    store.abandon_copy();
    // A build uses the same directory. It follows on the same thread, so it finds that removed.
    core->snapshots.on_worker([rewrite] { rewrite->copy.reset(); });
    core->snapshots.resume_builds();
    co_return done;
  }
  for (int steps = 0; steps < catch_up_steps_max; ++steps) {
    if (core->jobs.is_stopped() || has_few_changes(store)) break;
    CONCLAVE_CO_TRY(co_await copy_step(core, rewrite));  // An error ends the process instead.
  }
  // The store may be closed by now. The next start opens the copy, and replays the log.
  if (core->jobs.is_stopped()) co_return done;
  store.switch_to(*rewrite->copy);
  core->snapshots.resume_builds();
  co_return done;
}

}  // namespace conclave::daemon
