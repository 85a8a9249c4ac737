#pragma once

/// The cluster's keys while servers run: the leader changes them when an operator asks, one wish at
/// a time, and tells the others; whoever was away or is new hears of it when it asks the leader,
/// which every server does regularly. So a change reaches everybody who has any key that is still
/// accepted. Main thread, but for KeyringOperations.

#include <memory>
#include <string>
#include <vector>

#include "api/rpc/cluster_keyring.h"
#include "api/rpc/rpc.h"
#include "base/jobs/runner.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/cluster/members/async_mutex.h"
#include "daemon/cluster/members/node_names.h"
#include "daemon/cluster/members/raft_control.h"
#include "daemon/cluster/security/keyring_operations.h"
#include "daemon/cluster/security/keyring_rules.h"
#include "daemon/core/replica/replica.h"
#include "daemon/core/store/store.h"

namespace conclave::daemon {

class KeyringChanges final : public KeyringOperations {
 public:
  /// How often a node asks whether its keys are those of the cluster.
  static constexpr Nanos exchange_period = std::chrono::seconds(10);

  /// References outlive this object; `reader` is main's. Answers api::exchange_keyring_rpc.
  KeyringChanges(JobRunner& jobs, api::Rpc& rpc, api::RpcHandlers& handlers, Replica& replica,
                 RaftControl& raft, Reader& reader, std::shared_ptr<api::ClusterKeyring> keyring,
                 std::string self_id);

  Task<KeyringReport> list_keys() override;
  Task<Result<void>> install_key(std::string key) override;
  Task<Result<void>> use_key(std::string key) override;
  Task<Result<void>> remove_key(std::string key) override;

 private:
  struct Answer {
    std::string id;
    Result<api::KeyringRecord> record;
  };
  template <class T>
  Task<T> on_main(Task<T> task);
  Task<JobResult> ask_leader();
  Task<Result<std::string>> on_exchange(std::string body);
  Task<Result<api::KeyringRecord>> exchange(std::string address);
  Task<std::vector<Answer>> exchange_all();
  KeyringHolders holders_among(const std::vector<Answer>& answers);
  bool agents_may_lag();
  Task<Result<void>> change(KeyringWish wish, std::string key);
  Task<KeyringReport> list_on_main();
  Result<void> adopt(const api::KeyringRecord& record);
  void note_change();

  Loop& main_;
  const Clock& clock_;
  api::Rpc& rpc_;
  Replica& replica_;
  RaftControl& raft_;
  Reader& reader_;
  NodeNames names_;
  const std::shared_ptr<api::ClusterKeyring> keyring_;
  const std::string self_id_;
  AsyncMutex turns_;
  Nanos adopted_at_;  ///< When this server has taken what is in force, or started.
  Gauge& unfinished_seconds_;
};

}  // namespace conclave::daemon
