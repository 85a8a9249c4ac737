#pragma once

/// The background work for the ZooKeeper tree. The leader ends sessions, also if it has no
/// ZooKeeper port itself, and every server publishes its addresses. Main thread.

#include <memory>
#include <string>

#include "api/rpc/rpc.h"
#include "base/run/clock.h"
#include "base/run/metrics.h"
#include "daemon/expiry/leader_timers.h"
#include "daemon/replica/replica.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

class ZookeeperUpkeep {
 public:
  /// Registers with the replica, so before its start(). All references outlive this object.
  ZookeeperUpkeep(Loop& main, Replica& replica, Reader& reader, const Clock& clock,
                  Metrics& metrics, ZkAdvertise addresses);

  void connect(api::Rpc& rpc, api::RpcHandlers& handlers) { timers_.connect(rpc, handlers); }
  void start();
  void stop();
  /// Its ids are those of sessions, in decimal.
  LeaderTimers& timers() { return timers_; }

 private:
  void on_changes(const ChangeSet& changes);
  void restart_timers();
  void start_timer(std::uint64_t session, std::uint64_t timeout_ms);
  Command expiry_of(const std::string& id);
  Task<void> keep_time();
  Task<void> keep_advertised();

  Loop& main_;
  Replica& replica_;
  Reader& reader_;
  const ZkAdvertise addresses_;
  LeaderTimers timers_;
  bool leading_ = false;
  bool stopped_ = false;
};

}  // namespace conclave::daemon
