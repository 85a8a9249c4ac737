#include <chrono>
#include <utility>

#include "base/core/assert.h"
#include "base/core/text.h"
#include "daemon/tables/etcd/leases.h"
#include "tests/simulation/sim/mutant.h"
#include "tests/simulation/sim/replica.h"
#include "tests/simulation/sim/server.h"

/// The leader's work for the etcd keyspace, as daemon/etcd/service/upkeep.cc does it. The simulated
/// clients have no long leases.

namespace conclave::sim {

const daemon::ReadRows& SimReplica::rows() const { return server_.disk().store; }

void SimReplica::restart_lease_timers() {
  lease_timers_.clear();
  daemon::etcd::visit_leases(rows(), [this](const daemon::etcd::LeaseRow& lease) {
    Nanos time = std::chrono::seconds(lease.ttl);
    if (is(Mutant::etcd_lease_from_grant) && lease.end_ms <= cluster_time_ms()) time = Nanos(1);
    if (!lease.is_ending) lease_timers_.start(lease_timer_id(lease.id), time, server_.boot_now());
    return true;
  });
}

void SimReplica::time_leases(const daemon::ChangeSet& changes) {
  for (const auto& [id, remaining_ms] : changes.etcd_leases) {
    if (remaining_ms == 0) {
      lease_timers_.end(lease_timer_id(id));
    } else {
      lease_timers_.start(lease_timer_id(id), std::chrono::milliseconds(remaining_ms),
                          server_.boot_now());
    }
  }
}

void SimReplica::keep_up_etcd() {
  for (const std::string& timer : lease_timers_.take_expired(server_.boot_now(), 512)) {
    const auto lease =
        daemon::etcd::find_lease(rows(), *parse_i64(timer.substr(lease_timer_prefix.size())));
    CONCLAVE_ASSERT_WHY(lease.has_value(), "a timer ends with its lease");
    expire_lease({lease->id, lease->since}, leadership_);
  }
  // Much slower than a real leader, so that faults and readers meet pending revisions.
  const std::uint64_t job = daemon::etcd::read_summary(rows()).pending_job;
  if (job != 0 && server_.outside().rng.chance(1, 15))
    submit({.body = daemon::ContinueJob{job}}, true, [](const Result<daemon::Outcome>&) {});
}

/// It is repeated until the lease has ended, because a pending revision makes it fail.
void SimReplica::expire_lease(daemon::EtcdRevoke revoke, std::uint64_t leadership) {
  if (!leading_ || leadership != leadership_) return;
  if (!lease_timers_.is_expiring(lease_timer_id(revoke.lease))) return;
  submit({.body = daemon::EtcdCommand{revoke}}, true,
         [this, revoke, leadership](const Result<daemon::Outcome>&) {
           server_.later(seconds, [this, revoke, leadership] { expire_lease(revoke, leadership); });
         });
}

}  // namespace conclave::sim
