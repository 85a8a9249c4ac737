#pragma once

/// The server's half of an agent: state, raft, leases, membership, and the port that nodes speak to
/// each other on, put together in the order in which they need each other. Log, core and links
/// (Consensus) come when it is known which cluster this server belongs to: at once when there is a
/// log or -bootstrap makes one, else when membership has found or founded one.
///
/// Main thread, built before main runs and destroyed after it ended.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/http/host.h"
#include "api/rpc/cluster_keyring.h"
#include "api/rpc/rpc_client.h"
#include "api/rpc/rpc_server.h"
#include "base/core/result.h"
#include "base/jobs/runner.h"
#include "base/net/listener.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/seal.h"
#include "cli/agent/config/agent_config.h"
#include "cli/agent/process/cluster_ports.h"
#include "cli/agent/process/host_control.h"
#include "cli/agent/process/options.h"
#include "cli/agent/process/security/certificate_renewer.h"
#include "cli/agent/process/security/tls_part.h"
#include "daemon/server/consensus.h"
#include "daemon/server/gauges.h"
#include "daemon/agentless/check_leader.h"
#include "daemon/agentless/heartbeats.h"
#include "daemon/backup/backups.h"
#include "daemon/etcd/service/keyspace_jobs.h"
#include "daemon/expiry/timer_kinds.h"
#include "daemon/federation/federation.h"
#include "daemon/members/feature_demand.h"
#include "daemon/members/membership.h"
#include "daemon/replica/raft_replica.h"
#include "daemon/replica/snapshot_service.h"
#include "daemon/security/keyring_changes.h"
#include "daemon/security/server_security.h"
#include "daemon/snapshot/snapshots.h"
#include "daemon/space/file_shrinker.h"
#include "daemon/space/keyspace_meter.h"
#include "daemon/store/store.h"
#include "daemon/trends/trends.h"
#include "daemon/verification/verifier.h"
#include "daemon/zookeeper/server/watch_reports.h"
#include "raft/wal/wal.h"

namespace conclave::cli {

daemon::agentless::LeaderOptions check_leader_options(const AgentConfig& config);

class ServerPart final : public agent::Cluster {
 public:
  /// Opens what is in the data directory. Errors are sentences for the person who started it;
  /// nothing is damaged by them. `give_up`: this server was told to join others and cannot; the
  /// process is to end with that sentence.
  static Result<std::unique_ptr<ServerPart>> open(const AgentConfig& config,
                                                  const Identity& identity, ClusterPorts ports,
                                                  JobRunner& jobs, TlsPart& tls,
                                                  std::function<void(const std::string&)> give_up);

  /// Replays what is committed and begins to tick, opens the port for others, finds or founds a
  /// cluster if there is none yet; listeners are registered before. Errors as open()'s.
  Result<void> start();
  /// Access control may be another than at the start.
  void reconfigure(const agent::AccessOptions& acl);
  /// Before a stop, while everybody is still served: another server leads when it returns, if one
  /// can take over.
  Task<void> hand_over();
  /// Takes no more from other nodes, who ask another server, and returns when all that was taken
  /// has its outcome or `patience` is over.
  Task<void> settle(Nanos patience);
  /// Everybody who waits for an outcome gets an answer; nothing is proposed afterwards.
  void stop();
  /// A last checkpoint, after stop() and when main serves nobody any more.
  void close();

  /// "" until this server has a log.
  std::string cluster_id() const;
  daemon::GenerationStore& store() { return *store_; }
  daemon::RaftReplica& replica() { return replica_; }
  daemon::SessionExpiry& leases() { return sessions_; }
  daemon::etcd::KeyspaceJobs& etcd() { return etcd_; }
  daemon::LeaderTimers& zookeeper_timers() { return zookeeper_sessions_; }
  daemon::agentless::CheckLeader& check_leader() { return check_leader_; }
  daemon::agentless::Heartbeats& heartbeats() { return heartbeats_; }
  const daemon::RaftControl& raft_control() const { return raft_; }
  daemon::zookeeper::WatchReports& zookeeper_watches() { return zookeeper_watches_; }
  daemon::Federation& federation() { return federation_; }
  daemon::Backups& backups() { return backups_; }
  daemon::Verifier& verifier() { return verifier_; }
  daemon::Trends& trends() { return trends_; }
  daemon::FileShrinker& shrinker() { return shrinker_; }
  daemon::Membership& membership() { return membership_; }
  daemon::SnapshotService& snapshots() { return snapshot_service_; }
  /// nullptr: nodes talk in the clear.
  daemon::SecurityOperations& security_operations() { return cluster_security_.controller(); }
  daemon::KeyringChanges* keyring_changes() {
    return keyring_changes_ ? &*keyring_changes_ : nullptr;
  }
  const std::shared_ptr<Seal>& seal() const { return seal_; }
  CertificateRenewer& security() { return security_; }
  api::LastingRpc& rpc() { return rpc_client_; }
  const Listener& listener() const { return listener_; }
  api::RpcServer& rpc_server() { return rpc_server_; }
  /// See daemon::forwarded_handler().
  std::atomic<std::size_t>& forwarded_writes() { return forwarded_writes_; }
  // agent::Cluster: the member table as applied here.
  Task<std::vector<api::Member>> members() override { co_return membership_.members(); }
  Task<std::size_t> count_members() override { co_return membership_.members().size(); }
  Task<agent::ServerStats> stats() override;
  Task<Result<void>> check_ready() override;
  Task<Result<void>> join(std::string address) override {
    return membership_.join(std::move(address));
  }
  Task<Result<void>> join_wan(std::string address) override {
    return federation_.join(std::move(address));
  }
  Task<std::vector<api::Member>> wan_servers() override { co_return federation_.view()->servers; }
  Task<Result<void>> leave() override;
  Task<Result<void>> force_leave(std::string name, bool prune, std::string,
                                 CancelToken cancellation) override {
    return membership_.force_leave(std::move(name), prune, std::move(cancellation));
  }

 private:
  /// What is found in the data directory.
  struct Files {
    std::unique_ptr<daemon::GenerationStore> store;
    std::unique_ptr<daemon::Snapshots> snapshots;
    std::optional<raft::Wal::Opened> log;
    std::optional<std::vector<std::string>> rejoin;  ///< rejoin.h
    std::shared_ptr<api::ClusterKeyring> keyring;
    std::shared_ptr<Seal> seal;
  };
  static Result<Files> open_files(const AgentConfig& config, const Identity& identity, Loop& main,
                                  Metrics& metrics);

  ServerPart(const AgentConfig& config, const Identity& identity, ClusterPorts ports,
             JobRunner& jobs, TlsPart& tls, Files files,
             std::function<void(const std::string&)> give_up);

  daemon::etcd::RaftFacts raft_facts() const;
  daemon::MembershipOptions membership_options() const;
  Result<void> check_writing(const daemon::ReadRows& rows, const std::string& secret,
                             api::Resource resource, const std::string& name) const;
  api::RpcIdentity rpc_identity() const;
  Task<Result<HelloAnswer>> send_hello(std::string address);
  Task<std::vector<daemon::Sighting>> look_at(std::vector<std::string> addresses);
  Task<std::vector<daemon::Sighting>> look_in_backups(daemon::HistoryNote note);
  Result<void> initialise(const daemon::NewLog& log);
  JobResult choose_first_feature_level();
  void enter(raft::Wal::Opened log);
  void replace_rolled_back_data();
  NodeTls node_tls() const { return {keyring_ ? keyring_->tls() : nullptr, certificates_}; }
  void accept(std::shared_ptr<FramedStream> stream, Hello hello);
  void accept_link(std::shared_ptr<FramedStream> stream, Hello hello);
  Task<void> enrol(std::shared_ptr<FramedStream> stream, std::string details);

  const AgentConfig config_;
  daemon::GrantSettings acl_ = grant_settings(config_.acl);  ///< Without the datacenter.
  const Identity identity_;
  JobRunner& jobs_;
  Loop& main_ = jobs_.loop();
  const Clock& clock_ = jobs_.clock();
  Metrics& metrics_ = jobs_.metrics();
  ClusterPorts ports_;
  std::unique_ptr<daemon::GenerationStore> store_;
  std::unique_ptr<daemon::Reader> reader_;
  std::unique_ptr<daemon::Snapshots> snapshots_;
  std::function<void(const std::string&)> quarantine_;  ///< Null once it was called.
  std::optional<raft::Wal::Opened> log_;                ///< Found at the start, until start().
  const std::optional<std::vector<std::string>> rejoin_;
  raft::LogIdentity log_identity_;  ///< Zeros: no log yet.

  const std::shared_ptr<api::ClusterKeyring> keyring_;  ///< nullptr without `encrypt`.
  const std::shared_ptr<NodeCertificates> certificates_;
  const std::shared_ptr<Seal> seal_;  ///< For the secrets of tokens.
  api::RpcClient rpc_client_;
  api::RpcServer rpc_server_;
  daemon::RaftReplica replica_;
  const daemon::ReplicaJobParts job_parts_ =
      daemon::follow_replica({jobs_, replica_, *reader_, &rpc_client_, &rpc_server_});
  daemon::SessionExpiry sessions_{job_parts_};
  HostControl raft_;
  daemon::etcd::KeyspaceJobs etcd_;
  daemon::ZookeeperExpiry zookeeper_sessions_{job_parts_};
  daemon::agentless::CheckLeader check_leader_{job_parts_, check_leader_options(config_)};
  daemon::agentless::Heartbeats heartbeats_{job_parts_, check_leader_};
  daemon::zookeeper::WatchReports zookeeper_watches_;
  daemon::FeatureDemand feature_demand_;
  daemon::Verifier verifier_;
  daemon::Membership membership_;
  daemon::ServerSecurity cluster_security_;
  CertificateRenewer security_;
  std::optional<daemon::KeyringChanges> keyring_changes_;
  daemon::SnapshotService snapshot_service_;
  daemon::Backups backups_;
  daemon::Trends trends_;
  daemon::FileShrinker shrinker_;
  daemon::KeyspaceMeter keyspace_meter_{jobs_, *store_, *snapshots_};
  std::unique_ptr<Consensus> consensus_;
  daemon::Federation federation_;
  Listener listener_;
  Listener wan_listener_;
  ServerGauges gauges_;
  std::atomic<std::size_t> forwarded_writes_ = 0;
};

}  // namespace conclave::cli
