#include "daemon/backup/maker.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "base/core/assert.h"
#include "base/core/utc.h"
#include "base/run/log.h"
#include "base/run/sleep.h"
#include "daemon/tables/single_rows.h"
#include "raft/core/configuration.h"

namespace conclave::daemon::backup {
namespace {

using namespace std::chrono_literals;

/// Of changes before compression. This much is shipped without waiting for the interval.
constexpr std::size_t shipment_bytes = 8 << 20;
/// An idle cluster stores an empty piece after this many intervals, or a minute. It proves that
/// nothing is missing up to then.
constexpr int idle_intervals = 12;
/// So that objects that were deleted by others are noticed.
constexpr int look_again_intervals = 60;
constexpr Nanos retry_delay_max = 1min;
constexpr Nanos shipment_stalled = 30s;
constexpr Nanos last_shipment_max = 2s;

/// What a turn of duty is for. A purge ends it, and with it any upload of older changes.
auto target_of(const api::BackupState& state) {
  const api::BackupSchedule& s = state.schedule;
  return std::tie(state.since, state.purges, s.destination, s.public_key, s.access_key_id,
                  s.secret_access_key);
}

}  // namespace

Maker::Maker(const Parts& parts, ChangeLog& log)
    : parts_(parts),
      log_(log),
      failures_(parts.metrics.counter("conclave.backup.failures",
                                      "Snapshots and shipments of changes that failed here.")),
      shipper_(parts.main, "backup-ship"),
      snapshotter_(parts.main, "backup") {
  log_.on_purge([this] { restart_turn(); });
}

void Maker::resign() {
  if (!turn_) return;
  *turn_->has_ended = true;
  if (turn_->job) turn_->job->cancel();
  turn_.reset();
}

void Maker::restart_turn() {
  if (!turn_) return;
  const SharedTurn old = turn_;
  resign();
  turn_ = std::make_shared<Turn>();
  turn_->state = old->state;
  turn_->timing = old->timing;
}

void Maker::follow(const api::BackupState& state) {
  if (!turn_ || turn_->state.since != state.since)
    log_info("backup", "this server makes the backups to {}", state.schedule.destination);
  if (turn_ && target_of(turn_->state) != target_of(state)) resign();
  if (!turn_) turn_ = std::make_shared<Turn>();
  if (turn_->state.requests != state.requests) {
    // An operator is waiting, and may have repaired the storage.
    for (Attempts* kind : {&turn_->shipping, &turn_->snapshots}) *kind = {.began = kind->began};
    turn_->prune_error.clear();
  }
  turn_->state = state;
}

bool Maker::is_snapshot_scheduled(const Turn& turn) const {
  const auto& last = turn.state.last;
  if (!last || last->request < turn.state.requests) return true;
  // Whatever the wall clocks say, so that a wrong one cannot rush through the retention.
  if (turn.snapshot_began && parts_.clock.boot_now() - *turn.snapshot_began < turn.timing.interval)
    return false;
  const Nanos age = parts_.clock.wall_now() - parse_utc(last->time).value_or(Nanos{});
  // A snapshot from the future was made before a clock was corrected.
  return std::chrono::abs(age) >= turn.timing.interval;
}

void Maker::work(const api::BackupState& state, const api::BackupTiming& timing) {
  follow(state);
  if (std::exchange(turn_->timing, timing).ship_interval != timing.ship_interval)
    turn_->shipping.next_at = {};
  begin_what_is_due();
}

void Maker::begin_what_is_due() {
  Turn& turn = *turn_;
  const Nanos now = parts_.clock.boot_now();
  const auto begin = [&](Attempts Turn::* kind, Attempt run) {
    (turn.*kind).began = now;
    parts_.main.spawn("backup", attempt(turn_, kind, run));
  };
  const bool hurries = turn.shipping.error.empty() &&
                       (turn.ends_at || log_.before_restore() || log_.bytes() >= shipment_bytes);
  if (!turn.shipping.began && (hurries || now >= turn.shipping.next_at))
    begin(&Turn::shipping, &Maker::ship);
  if (!turn.snapshots.began && now >= turn.snapshots.next_at && turn.shipped && !turn.ends_at &&
      (turn.gap || is_snapshot_scheduled(turn))) {
    begin(&Turn::snapshots, &Maker::make_snapshot);
  }
}

Task<void> Maker::attempt(SharedTurn turn, Attempts Turn::* kind, Attempt run) {
  const Nanos began = parts_.clock.boot_now();
  const Result<void> done = co_await (this->*run)(turn);
  Attempts& attempts = (*turn).*kind;
  attempts.began.reset();
  if (*turn->has_ended) co_return;
  if (done) {
    if (!attempts.error.empty() && kind == &Turn::shipping)
      log_info("backup", "changes are shipped again");
    attempts = {.next_at = began + (kind == &Turn::shipping ? turn->timing.ship_interval : 0s)};
    co_return;
  }
  const char* const what = kind != &Turn::shipping ? "make a snapshot"
                           : turn->shipped         ? "ship changes"
                                                   : "use the destination";
  std::string error = fmt::format("cannot {}: {}", what, done.error().message);
  if (attempts.error.empty() || attempts.delay == retry_delay_max) log_warn("backup", "{}", error);
  failures_.add();
  const Nanos now = parts_.clock.boot_now();
  attempts.error = std::move(error);
  attempts.delay = std::clamp<Nanos>(2 * attempts.delay, 1s, retry_delay_max);
  // A large snapshot that keeps failing must not occupy the disk all the time.
  attempts.next_at = now + std::max(attempts.delay, kind == &Turn::shipping ? 0s : now - began);
}

Result<std::shared_ptr<Repository>> Maker::open(const Turn& turn) const {
  const api::BackupSchedule& schedule = turn.state.schedule;
  api::StoreAccess access{.destination = schedule.destination, .cancelled = turn.has_ended};
  if (!schedule.access_key_id.empty()) {
    auto secret = parts_.seal.reveal_text(schedule.secret_access_key);
    if (!secret) return fail(ErrorCode::failed, "this server cannot decrypt the secret access key");
    access.credentials = {schedule.access_key_id, std::move(*secret), {}};
  }
  CONCLAVE_TRY_ASSIGN(auto store, api::open_object_store(std::move(access)));
  return std::make_shared<Repository>(std::move(store), parts_.cluster_id(),
                                      Keys{.public_key = schedule.public_key});
}

void Maker::open_gap(Turn& turn) {
  if (turn.state.last && !turn.gap)
    log_warn("backup", "changes are missing in the destination; making a new snapshot");
  turn.gap = turn.shipped = log_.through();
  log_.drop_through(log_.through());
}

Task<Result<void>> Maker::look_up(SharedTurn turn) {
  if (!turn->repository) {
    CONCLAVE_CO_TRY_ASSIGN(auto opened, open(*turn));
    turn->repository = std::move(opened);
  }
  using Found = Result<std::optional<Reach>>;
  const Found found = co_await shipper_.run<Found>(
      [repository = turn->repository] { return repository->latest(); });
  if (!found) co_return std::unexpected(found.error());
  // After the barrier, this server has applied everything that any server has shipped.
  CONCLAVE_CO_TRY(co_await parts_.replica.read_permit(Consistency::standard));
  if (*turn->has_ended) co_return Result<void>();
  const Reach reach = found->value_or(Reach{});
  if (reach.position > Position{parts_.epoch(), log_.through()})
    co_return co_await refuse_other_history(turn);
  turn->look_again_at = parts_.clock.boot_now() + look_again_intervals * turn->timing.ship_interval;
  turn->restorable_until = reach.until;
  if (*found && !turn->met_other_history &&
      Position{parts_.epoch(), log_.after()} <= reach.position) {
    turn->shipped = log_.after();
  } else {
    open_gap(*turn);
  }
  turn->met_other_history = false;
  co_return Result<void>();
}

Task<Result<void>> Maker::refuse_other_history(SharedTurn turn) {
  turn->shipped.reset();
  // Once the log has grown past that history, whichever server is on duty must begin anew.
  const bool is_requested = !turn->state.last || turn->state.last->request < turn->state.requests;
  turn->met_other_history = true;
  if (!is_requested) {
    Command request{.body = ChangeBackups{}, .request_id = {}};
    std::ignore =
        co_await parts_.replica.propose(std::move(request));  // The next attempt repeats it.
  }
  co_return fail(ErrorCode::conflict,
                 "the destination has changes that this cluster never made. If its disks were "
                 "copied or rolled back, give it a destination of its own");
}

Task<Result<void>> Maker::put(SharedTurn turn, ChangeLog::Cut cut) {
  CONCLAVE_ASSERT_WHY(cut.after <= cut.through, "a piece does not end before it begins");
  const StoredPiece piece{
      {parts_.epoch(), cut.through}, cut.after, std::max(cut.until, turn->shipped_until)};
  const Result<void> stored = co_await shipper_.run<Result<void>>(
      [repository = turn->repository, piece, changes = std::move(cut.changes)] {
        return repository->put_piece(piece, changes);
      });
  if (!stored || *turn->has_ended) co_return stored;
  turn->shipped = piece.through.index;
  turn->shipped_until = piece.until;
  if (!turn->gap) turn->restorable_until = std::max(turn->restorable_until, piece.until);
  if (piece.through.index >= log_.after()) log_.drop_through(piece.through.index);
  co_return stored;
}

Task<Result<void>> Maker::ship(SharedTurn turn) {
  const bool can_confirm = !turn->ends_at && !parts_.replica.leader().leader_id.empty();
  const bool is_settled =
      can_confirm && !turn->gap && !turn->snapshots.began && !log_.before_restore();
  if (!turn->shipped || (is_settled && parts_.clock.boot_now() >= turn->look_again_at)) {
    if (auto looked = co_await look_up(turn); !looked) co_return looked;
  }
  // After the barrier, this server has every write that was acknowledged before it.
  const Nanos asked = std::chrono::floor<std::chrono::milliseconds>(parts_.clock.wall_now());
  bool is_current = false;
  if (can_confirm)
    is_current = (co_await parts_.replica.read_permit(Consistency::standard)).has_value();
  if (const auto& rest = log_.before_restore(); rest && !*turn->has_ended) {
    if (auto stored = co_await put(turn, *rest); !stored) co_return stored;
  }
  if (*turn->has_ended) co_return Result<void>();
  if (turn->shipped < log_.after()) open_gap(*turn);

  ChangeLog::Cut cut = log_.cut(shipment_bytes);
  CONCLAVE_ASSERT_WHY(turn->shipped >= cut.after,
                      "pieces are contiguous unless a gap was recorded");
  if (is_current && cut.through == log_.through()) cut.until = std::max(cut.until, asked);
  const Nanos idle_max = std::min<Nanos>(idle_intervals * turn->timing.ship_interval, 1min);
  const bool is_due = !cut.changes.empty() || cut.until - turn->shipped_until >= idle_max ||
                      (turn->ends_at && cut.through > cut.after);
  if (!is_due) co_return Result<void>();
  co_return co_await put(std::move(turn), std::move(cut));
}

Task<Result<void>> Maker::make_snapshot(SharedTurn turn) {
  CONCLAVE_CO_TRY(co_await parts_.replica.read_permit(Consistency::standard));
  const api::BackupState state = read_backup_state(parts_.store.make_reader()->open().rows());
  if (turn == turn_ && state.is_on()) follow(state);
  if (*turn->has_ended || !(turn->gap || is_snapshot_scheduled(*turn))) co_return Result<void>();
  CONCLAVE_CO_TRY_ASSIGN(auto repository, open(*turn));
  const Store::Usage usage = parts_.store.usage();
  if (usage.disk_free_bytes < usage.data_bytes + parts_.free_space_min_bytes) {
    co_return fail(ErrorCode::unavailable,
                   fmt::format("the data directory needs {} MB of free space for it",
                               (usage.data_bytes + parts_.free_space_min_bytes) / 1'000'000 + 1));
  }

  const Nanos began = parts_.clock.boot_now();
  const StoredSnapshot snapshot{
      .position = {parts_.epoch(), parts_.store.applied().index},
      .time = ceil_to_ms(std::max(parts_.clock.wall_now(), log_.last_time())),
      .fills_gap = !is_snapshot_scheduled(*turn)};
  const auto job = std::make_shared<SnapshotJob>(
      parts_.clock,
      SnapshotJob::Order{.snapshot = snapshot,
                         .retention = {state.schedule.retain, turn->timing.max_age},
                         .now = std::min(snapshot.time, log_.last_time() + turn->timing.interval),
                         .path = parts_.snapshots.new_path(),
                         .configuration = raft::encode_configuration(parts_.raft.configuration()),
                         .datacenter = parts_.datacenter,
                         .server = parts_.node_name,
                         .estimated_bytes = usage.data_bytes});
  turn->job = job;
  auto running = snapshotter_.run<Result<std::uint64_t>>(
      [job, to = repository,
       frozen = std::make_shared<GenerationStore::Frozen>(parts_.store.freeze())] {
        return job->run(*to, std::move(*frozen));
      });
  const Result<std::uint64_t> bytes = co_await std::move(running);
  turn->job.reset();
  if (!bytes) co_return job->is_cancelled() ? Result<void>() : std::unexpected(bytes.error());

  if (turn->gap <= snapshot.position.index) {
    turn->gap.reset();
    turn->restorable_until = std::max(snapshot.time, turn->shipped_until);
  }
  const auto duration =
      std::chrono::ceil<std::chrono::milliseconds>(parts_.clock.boot_now() - began);
  const api::BackupSummary made{.name = repository->path(snapshot.folder()),
                                .time = format_utc(snapshot.time),
                                .server = parts_.node_name,
                                .index = snapshot.position.index,
                                .bytes = *bytes,
                                .duration = format_duration(duration),
                                .request = state.requests};
  log_info("backup", "stored and verified {} ({} bytes) in {}", made.name, made.bytes,
           made.duration);
  turn->snapshot_began = began;
  // Only the record is repeated: another snapshot would push out an older one.
  while (!*turn->has_ended) {
    Command record{.body = ChangeBackups{.made = made}, .request_id = {}};
    if (co_await parts_.replica.propose(std::move(record))) break;
    co_await sleep_for(parts_.main, 1s);
  }
  turn->prune_error = job->prune_error();
  if (!turn->prune_error.empty()) log_warn("backup", "{}", turn->prune_error);
  co_return Result<void>();
}

std::optional<Progress> Maker::progress() const {
  if (!turn_) return std::nullopt;
  const Turn& turn = *turn_;
  Progress progress{.server = parts_.node_name,
                    .since = turn.state.since,
                    .requests = turn.state.requests,
                    .shipped = turn.shipped.value_or(0),
                    .restorable_until = turn.restorable_until};
  if (turn.job) progress.running = turn.job->activity();
  const bool is_stalled =
      turn.shipping.began && parts_.clock.boot_now() - *turn.shipping.began > shipment_stalled;
  const std::string stall = is_stalled ? "cannot ship changes: the storage does not answer" : "";
  for (const auto* error :
       {&turn.shipping.error, &stall, &turn.snapshots.error, &turn.prune_error}) {
    if (progress.error.empty()) progress.error = *error;
  }
  return progress;
}

bool Maker::ship_rest() {
  if (!turn_) return false;
  const Nanos now = parts_.clock.boot_now();
  if (!turn_->ends_at) {
    turn_->ends_at = log_.through();
    turn_->ends_by = now + last_shipment_max;
  }
  if (turn_->shipped >= turn_->ends_at || now >= turn_->ends_by || !turn_->shipping.error.empty())
    return false;
  begin_what_is_due();
  return true;
}

}  // namespace conclave::daemon::backup
