#include "daemon/expiry/leases.h"

#include <algorithm>
#include <utility>

#include "api/model/record.h"
#include "base/run/log.h"
#include "base/run/run_on.h"
#include "base/run/sleep.h"

namespace conclave::daemon {
namespace {

constexpr Nanos look_period = std::chrono::milliseconds(200);
/// A proposal that failed is made again after this.
constexpr Nanos retry_after = std::chrono::seconds(1);
/// A little more than the longest lock-delay, which is 60 s: by then all that were armed before are
/// over.
constexpr Nanos lock_delay_age = std::chrono::seconds(65);

}  // namespace

Leases::Leases(Loop& main, Replica& replica, const Clock& clock, Metrics& metrics,
               std::function<LeaseBasis()> read_basis)
    : main_(main),
      replica_(replica),
      clock_(clock),
      read_basis_(std::move(read_basis)),
      active_(metrics.gauge("consul.session_ttl.active",
                            "Sessions with a TTL; reported only by the leader")),
      timers_(main, replica, clock, metrics,
              {.noun = "Session",
               .factor = 2,
               .method = api::RpcMethod::renew_session,
               .expired = metrics.counter("consul.session_ttl.invalidate",
                                          "Sessions that were not renewed in time"),
               .expiry = [](const std::string& id) {
                 return Command{.body = SessionEnd{.id = id, .expired = true}};
               }}) {
  replica_.on_changes(
      [this](const std::shared_ptr<const ChangeSet>& changes) { on_changes(*changes); });
  replica_.on_leadership([this](bool leading) { on_leadership(leading); });
}

Leases::~Leases() = default;

void Leases::start() { main_.spawn("leases", keep_time()); }

void Leases::stop() {
  stopped_ = true;
  timers_.stop();
}

Task<void> Leases::keep_time() {
  while (!stopped_) {
    tick();
    co_await sleep_for(main_, look_period);
  }
}

void Leases::tick() {
  timers_.tick();
  if (!leading_ || stopped_) return;
  const Nanos now = clock_.boot_now();
  if (const auto through = tombstones_.take_due(now)) {
    main_.spawn("tombstone reaping", reap_tombstones(*through, leadership_));
  }
  if (lock_delays_due_ != Nanos::zero() && lock_delays_due_ <= now) {
    lock_delays_due_ = Nanos::zero();
    main_.spawn("lock-delay reaping", reap_lock_delays(leadership_));
  }
  active_.set(static_cast<double>(timers_.timed()));
}

void Leases::start_timer(const ChangeSet::SessionBegan& session) {
  // Apply refuses what cannot be read as a duration; "" is none.
  const auto ttl = parse_duration(session.ttl);
  timers_.start(session.id, ttl.value_or(Nanos::zero()));
}

void Leases::on_changes(const ChangeSet& changes) {
  if (!leading_) return;
  if (changes.is_restore()) return begin_anew();
  for (const auto& session : changes.sessions_began) start_timer(session);
  for (const std::string& id : changes.sessions_ended) timers_.end(id);
  if (changes.removed_keys) tombstones_.removed(changes.revision, clock_.boot_now());
  if (changes.armed_lock_delays && lock_delays_due_ == Nanos::zero()) {
    lock_delays_due_ = clock_.boot_now() + lock_delay_age;
  }
}

void Leases::on_leadership(bool leading) {
  leading_ = leading;
  timers_.reset(leading);
  tombstones_.clear();
  lock_delays_due_ = Nanos::zero();
  active_.set(0);
  if (!leading) return;
  begin_anew();
}

/// Everybody gets the full time: of what was before a new leader knows nothing, and after a restore
/// nothing of it counts.
void Leases::begin_anew() {
  ++leadership_;
  timers_.reset(true);
  tombstones_.clear();
  const LeaseBasis basis = read_basis_();
  for (const auto& session : basis.sessions) start_timer(session);
  // How old the tombstones are that an earlier leader left is not known: no older than now.
  tombstones_.removed(basis.revision, clock_.boot_now());
  lock_delays_due_ = clock_.boot_now() + lock_delay_age;
}

Task<void> Leases::reap_tombstones(std::uint64_t through, std::uint64_t leadership) {
  while (still_leads(leadership)) {
    const auto outcome =
        co_await replica_.propose_as_leader(Command{.body = ReapTombstones{through}});
    if (outcome && outcome->done) co_return;
    if (!outcome) co_await sleep_for(main_, retry_after);
  }
}

Task<void> Leases::reap_lock_delays(std::uint64_t leadership) {
  while (still_leads(leadership)) {
    const auto outcome = co_await replica_.propose_as_leader(Command{.body = ReapLockDelays{}});
    if (outcome && outcome->done) co_return;
    if (!outcome) co_await sleep_for(main_, retry_after);
  }
}

}  // namespace conclave::daemon
