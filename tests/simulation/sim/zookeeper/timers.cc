/// The leader's timers for ZooKeeper's sessions.

#include <chrono>
#include <memory>

#include "base/core/assert.h"
#include "base/core/text.h"
#include "daemon/tables/zookeeper/clients.h"
#include "tests/simulation/sim/replica.h"
#include "tests/simulation/sim/server.h"
#include "tests/simulation/sim/zookeeper/host.h"

namespace conclave::sim {
namespace {

/// The extra sixteenth covers the drift of clocks, and the way of a reply to its client.
Nanos zookeeper_session_time(std::uint64_t timeout_ms) {
  const Nanos timeout = std::chrono::milliseconds(timeout_ms);
  return timeout + timeout / 16;
}

}  // namespace

TreeHost& SimReplica::zookeeper() {
  if (!zookeeper_) zookeeper_ = std::make_unique<TreeHost>(server_);
  return *zookeeper_;
}

void SimReplica::restart_zookeeper_timers() {
  zookeeper_timers_.clear();
  daemon::zookeeper::visit_sessions(rows(), 0, [this](const daemon::zookeeper::SessionRow& row) {
    zookeeper_timers_.start(zookeeper_timer_id(row.id), zookeeper_session_time(row.timeout_ms),
                            server_.boot_now());
    return true;
  });
}

void SimReplica::time_zookeeper_sessions(const daemon::ChangeSet& changes) {
  for (const daemon::zookeeper::Effect& effect : changes.zookeeper) {
    if (effect.ends_session()) zookeeper_timers_.end(zookeeper_timer_id(effect.session));
    if (effect.kind != daemon::zookeeper::Effect::Kind::connected) continue;
    zookeeper_timers_.start(zookeeper_timer_id(effect.session),
                            zookeeper_session_time(effect.timeout_ms), server_.boot_now());
  }
}

void SimReplica::keep_up_zookeeper() {
  for (const std::string& timer : zookeeper_timers_.take_expired(server_.boot_now(), 512)) {
    const auto row = daemon::zookeeper::find_session(
        rows(), *parse_u64(timer.substr(zookeeper_timer_prefix.size())));
    CONCLAVE_ASSERT_WHY(row.has_value(), "a timer ends with its session");
    expire_zookeeper_session({row->id, row->connection}, leadership_);
  }
}

void SimReplica::expire_zookeeper_session(daemon::ZkExpire expire, std::uint64_t leadership) {
  if (!leading_ || leadership != leadership_) return;
  submit({.body = daemon::ZkCommand{expire}}, true,
         [this, expire, leadership](const Result<daemon::Outcome>& outcome) {
           if (outcome) return;
           server_.later(seconds, [=, this] { expire_zookeeper_session(expire, leadership); });
         });
}

}  // namespace conclave::sim
