#pragma once

/// A front: one loop that serves HTTP, gRPC, etcd's API and agents, with its own reader, watch hub
/// and routers. Built and destroyed while its loop does not run; everything else on its loop.

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "agent/acl/default_token.h"
#include "agent/http/event_cutoff.h"
#include "agent/xds/port.h"
#include "api/http/server.h"
#include "api/rest/router.h"
#include "api/rpc/lasting_calls.h"
#include "api/rpc/rpc_server.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "cli/agent/process/listeners.h"
#include "daemon/server/in_process_upstream.h"
#include "daemon/etcd/server/port.h"
#include "daemon/etcd/server/probe_port.h"
#include "daemon/etcd/service/keyspace.h"
#include "daemon/http/context.h"
#include "daemon/http/forwarding.h"
#include "daemon/replica/snapshot_service.h"
#include "daemon/request/large_reads.h"
#include "daemon/request/watch/change_relay.h"
#include "daemon/request/watch/hub.h"
#include "daemon/security/keyring_operations.h"
#include "daemon/store/store.h"

namespace conclave::cli {

/// What all fronts share; each outlives them.
struct FrontShared {
  Loop& main;
  daemon::GenerationStore& store;
  daemon::ChangeRelay& changes;
  daemon::LargeReads& large_reads;
  daemon::Replica& replica;
  daemon::SessionRenewals& renewals;
  daemon::ClusterOperations& cluster;
  api::LastingRpc& rpc;  ///< Main's.
  const Clock& clock;
  Metrics& metrics;
  daemon::SnapshotService& snapshots;
  daemon::KeyringOperations* keyring;  ///< nullptr: there is none.
  daemon::SecurityOperations& security;
  std::shared_ptr<const daemon::ServerSettings> settings;
  api::RouterOptions router_options;
  api::HttpLimits limits;
  bool etcd_requires_tls;
  bool has_grpc_port;
  dns::DnsOptions dns;
  Nanos leader_hold;  ///< A request for the leader waits so long for one.
  const agent::OwnTokens& tokens;
  agent::EventCutoff& event_cutoff;
  std::shared_ptr<Seal> seal;
  daemon::Federation& federation;
  daemon::etcd::Shared etcd;
  daemon::zookeeper::WatchReports& zookeeper_watches;
  daemon::Backups& backups;
  daemon::Verifier& verifier;
  daemon::Trends& trends;
  daemon::FileShrinker& shrinker;
  daemon::HistoryGuard& history;
  std::vector<std::string> host_names;
  api::RpcServer& rpc_server;                  ///< Main's.
  std::atomic<std::size_t>& forwarded_writes;  ///< See daemon::forwarded_handler().
};

class Front {
 public:
  /// `main` = run on that loop; nullptr = a loop and thread of its own, begun by start().
  Front(Loop* main, std::string name, const FrontShared& shared);
  ~Front();

  Loop& loop() { return loop_; }
  /// Routes may be added before start().
  api::Router& router() { return router_; }
  daemon::ServerContext& context() { return context_; }
  /// Answers this server's own agent, and other nodes.
  InProcessUpstream& upstream() { return upstream_; }
  /// Returns a handler of forwarded requests for an RpcServer on `loop`.
  api::LastingHandler forwarded_handler(Loop& loop, const FrontShared& shared);

  /// This front accepts the connections of both, and shares what a client expects to be the same on
  /// all its connections to a server. Call it before start().
  void share_connections_with(Front& other);
  /// Main thread.
  void start();
  /// Accepts connections on these descriptors, which it owns from now on. Any loop.
  void serve(std::vector<HttpSocket> sockets);
  /// Takes what of a new configuration concerns HTTP. Any loop.
  void reconfigure(const std::shared_ptr<const daemon::ServerSettings>& settings,
                   const api::RouterOptions& options, const api::HttpLimits& limits,
                   const dns::DnsOptions& dns);
  /// Stops serving; returns when connections are closed or `grace` is over. Any loop.
  Task<void> stop(Nanos grace);
  /// Ends the own thread, if there is one. Main, while nobody waits for this front.
  void join();

 private:
  Task<void> stop_here(Nanos grace);

  std::optional<Loop> own_loop_;
  Loop& loop_;
  std::unique_ptr<daemon::Reader> reader_;
  daemon::WatchHub hub_;
  daemon::LeaderForwarder forwarder_;
  daemon::ServerContext context_;
  daemon::etcd::Keyspace keyspace_;
  daemon::ChangeRelay::Receiver changes_;
  api::Router router_;
  api::Router upstream_router_{api::RouterOptions{}};
  InProcessUpstream upstream_{loop_, upstream_router_};
  agent::RecentEvents recent_events_;
  agent::DefaultToken default_token_;
  api::HttpServer server_;
  std::optional<xds::Port> grpc_port_;
  // Only with an etcd port.
  std::optional<daemon::etcd::Port> etcd_port_;
  std::optional<api::HttpServer> etcd_server_;
  std::optional<daemon::etcd::ProbePort> probe_port_;
  std::optional<api::HttpServer> probe_server_;
  std::optional<api::RpcServer> agents_;  ///< Only on a thread of its own.
  std::thread thread_;
};

}  // namespace conclave::cli
