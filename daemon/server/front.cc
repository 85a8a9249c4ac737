#include "daemon/server/front.h"

#include <utility>

#include "api/locks/remote_locks.h"
#include "api/rpc/forwarded.h"
#include "base/run/loop_thread.h"
#include "base/run/random.h"
#include "base/run/run_on.h"
#include "base/run/run_together.h"
#include "daemon/dns/store_directory.h"
#include "daemon/http/federation/routing.h"
#include "daemon/http/lock_calls.h"
#include "daemon/http/routes.h"
#include "daemon/locks/worker_order.h"
#include "daemon/request/contact.h"

namespace conclave::cli {
namespace {

template <class Server>
Task<bool> stop_server(Server* server, Nanos grace) {
  co_await server->stop(grace);
  co_return true;
}

bool are_equal(const daemon::GrantSettings& a, const daemon::GrantSettings& b) {
  return a.enabled == b.enabled && a.otherwise == b.otherwise &&
         a.key_list_policy == b.key_list_policy;
}

}  // namespace

Front::Front(Loop* main, std::string name, const FrontShared& shared)
    : own_loop_(main == nullptr ? std::optional<Loop>(std::in_place, std::move(name))
                                : std::nullopt),
      loop_(main == nullptr ? *own_loop_ : *main),
      reader_(main == nullptr ? shared.store.make_thread_reader() : shared.store.make_reader()),
      hub_(loop_, *reader_, shared.large_reads, shared.metrics),
      forwarder_(loop_, shared.main, shared.replica, shared.rpc, shared.leader_hold),
      context_{{loop_, shared.replica, *reader_, hub_, shared.clock, shared.metrics,
                shared.settings, Rng(random_u64()), shared.renewals, shared.seal},
               shared.cluster,
               forwarder_,
               &shared.snapshots,
               shared.keyring,
               &shared.security},
      keyspace_(context_, shared.large_reads, shared.etcd),
      changes_(shared.changes, loop_,
               [this](const daemon::ChangeSet& changes) {
                 hub_.publish(changes);
                 keyspace_.publish(changes);
               }),
      router_(shared.router_options),
      recent_events_(shared.event_cutoff, agent::RecentEvents::Applies::on_request, router_),
      default_token_(shared.tokens, recent_events_),
      server_(loop_, shared.limits, default_token_, shared.metrics) {
  hub_.on_catch_up([this] { changes_.catch_up(); });
  router_.report_cache_bytes(daemon::ResponseCache::memory(shared.metrics));
  context_.keyspace = &keyspace_;
  context_.zookeeper_watches = &shared.zookeeper_watches;
  context_.federation = &shared.federation;
  context_.backups = &shared.backups;
  context_.verifier = &shared.verifier;
  context_.trends = &shared.trends;
  context_.shrinker = &shared.shrinker;
  context_.history = &shared.history;
  context_.ask_self = [this](api::Request request) {
    return upstream_.call_until(std::move(request), nullptr);
  };
  context_.await_token_copy = std::bind_front(daemon::await_copied_token, &context_);
  daemon::add_server_routes(router_, context_);
  daemon::add_server_routes(upstream_router_, context_);
  daemon::add_dns_routes(upstream_router_, context_);
  daemon::add_lock_call_routes(upstream_router_, context_);
  daemon::add_federation_routes(upstream_router_, context_);
  if (own_loop_) {
    agents_.emplace(loop_, shared.rpc_server, shared.metrics);
    agents_->add_lasting(api::http_rpc, forwarded_handler(loop_, shared));
  }
  if (shared.has_grpc_port) {
    const auto state = [replica = &shared.replica] {
      const daemon::ReadinessFacts facts = daemon::readiness_facts(*replica);
      return xds::NodeState{daemon::readiness_of(facts) == daemon::Readiness::ready,
                            std::chrono::milliseconds(facts.silence_ms)};
    };
    grpc_port_.emplace(loop_,
                       xds::Node{default_token_, state, {shared.dns, shared.settings->acl.enabled}},
                       shared.limits, xds::Limits{}, shared.metrics);
  }
  if (shared.etcd.options.client_url.empty()) return;
  api::HttpLimits limits = shared.limits;
  limits.client_pool = api::ClientPool::etcd;
  limits.accepts_plaintext = !shared.etcd_requires_tls;
  limits.connections_per_client_max =
      static_cast<std::uint32_t>(shared.etcd.options.connections_per_client_max);
  etcd_port_.emplace(
      daemon::etcd::Services{keyspace_, shared.cluster, shared.snapshots, shared.shrinker},
      shared.host_names);
  etcd_server_.emplace(loop_, limits, *etcd_port_, shared.metrics);
  if (!shared.etcd.options.has_probe_port) return;
  limits = shared.limits;
  limits.client_pool = api::ClientPool::metrics;
  probe_port_.emplace(keyspace_, shared.host_names);
  probe_server_.emplace(loop_, limits, *probe_port_, shared.metrics);
}

Front::~Front() { join(); }

api::LastingHandler Front::forwarded_handler(Loop& loop, const FrontShared& shared) {
  return daemon::forwarded_handler(loop, shared.replica,
                                   std::bind_front(&InProcessUpstream::call_until, &upstream_),
                                   shared.forwarded_writes);
}

void Front::share_connections_with(Front& other) {
  other.context_.wide = context_.wide;
  other.context_.services[typeid(daemon::WorkerOrder)] = context_.service<daemon::WorkerOrder>();
  server_.share_connections_with(other.server_);
  if (grpc_port_ && other.grpc_port_)
    grpc_port_->server().share_connections_with(other.grpc_port_->server());
  if (etcd_server_) etcd_server_->share_connections_with(*other.etcd_server_);
}

void Front::start() {
  loop_.spawn("contact with the leader", daemon::end_waits_when_cut_off(&context_));
  if (etcd_port_) loop_.spawn("readiness of the etcd port", etcd_port_->follow_readiness());
  if (own_loop_) {
    thread_ = run_on_own_thread(loop_);
  }
}

void Front::reconfigure(const std::shared_ptr<const daemon::ServerSettings>& settings,
                        const api::RouterOptions& options, const api::HttpLimits& limits,
                        const dns::DnsOptions& dns) {
  loop_.post([this, settings, options, limits, dns] {
    const bool has_other_rules = !are_equal(context_.settings->acl, settings->acl);
    context_.settings = settings;
    context_.grants = {};
    if (has_other_rules) hub_.end_waits();
    router_.reconfigure(options);
    server_.limit_connections_per_client(limits);
    if (grpc_port_) grpc_port_->reconfigure(limits, {dns, settings->acl.enabled});
  });
}

void Front::serve(std::vector<HttpSocket> sockets) {
  loop_.post([this, sockets = std::move(sockets)] {
    for (const HttpSocket& socket : sockets) {
      (socket.protocol == Protocol::etcd           ? *etcd_server_
       : socket.protocol == Protocol::etcd_metrics ? *probe_server_
       : socket.protocol == Protocol::grpc         ? grpc_port_->server()
                                                   : server_)
          .serve(socket.descriptor, socket.tls);
    }
  });
}

Task<void> Front::stop(Nanos grace) { co_await run_on(loop_, stop_here(grace)); }

Task<void> Front::stop_here(Nanos grace) {
  daemon::connection_locks_of(context_).stop();
  if (context_.remote_locks) context_.remote_locks->stop();
  std::vector<Task<bool>> stops;
  stops.push_back(stop_server(&server_, grace));
  if (grpc_port_) stops.push_back(stop_server(&*grpc_port_, grace));
  if (etcd_server_) stops.push_back(stop_server(&*etcd_server_, grace));
  if (probe_server_) stops.push_back(stop_server(&*probe_server_, grace));
  co_await run_together(&loop_, "stop serving", std::move(stops));
  if (context_.remote_locks) co_await context_.remote_locks->settle(grace);
}

void Front::join() {
  if (!thread_.joinable()) return;
  loop_.post([this] { loop_.stop(); });  // What main has posted before still runs.
  thread_.join();
}

}  // namespace conclave::cli
