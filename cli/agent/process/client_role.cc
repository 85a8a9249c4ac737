// An agent that is not a server: the link, one front on main that forwards requests, and DNS.

#include <functional>
#include <optional>
#include <utility>

#include "agent/acl/default_token.h"
#include "agent/dns/link_directory.h"
#include "agent/http/event_cutoff.h"
#include "agent/http/forward.h"
#include "agent/link/read_cache.h"
#include "agent/link/shared_queries.h"
#include "agent/xds/port.h"
#include "api/http/server.h"
#include "base/core/assert.h"
#include "base/run/random.h"
#include "base/run/run_on.h"
#include "cli/agent/process/agent_part.h"
#include "cli/agent/process/client_part.h"
#include "cli/agent/process/client_problems.h"
#include "cli/agent/process/dns_part.h"
#include "cli/agent/process/role.h"

namespace conclave::cli {
namespace {

/// Smaller than on servers, because each cache entry for an existing subject is a blocking query.
constexpr dns::ViewLimits view_limits{
    .found_max = 1'024, .fleeting_max = 1'024, .found_bytes_max = 32ull << 20};

/// xDS leaves a quarter of the agent's blocking queries to its HTTP clients.
constexpr xds::Limits agent_xds_limits{.watches_max = agent::SharedQueries::queries_max / 4 * 3};

class ClientRole final : public Role {
 public:
  ClientRole(RoleParts parts, agent::ServerList servers,
             std::shared_ptr<api::ClusterKeyring> keyring);

  agent::Cluster& cluster() override { return client_; }
  std::string cluster_id() const override { return client_.cluster_id(); }
  api::Upstream& upstream() override { return client_.link(); }
  void connect(AgentPart& agent) override;
  Result<void> start() override { return client_.start(); }
  std::vector<Loop*> loops() override { return dns_.loops(); }
  void serve(std::vector<HttpSocket> sockets) override;
  void add(std::vector<HttpSocket> sockets) override;
  void reconfigure(const AgentConfig& config) override;
  Task<void> stop_fronts(Nanos grace) override;
  void stop() override {
    views_.stop();
    dns_directory_.stop();
    client_.stop();
  }
  void join() override { dns_.join(); }
  void close() override {}

 private:
  Loop& main_;
  ClientPart client_;
  agent::SharedQueries queries_;
  agent::ReadCache views_;
  agent::ForwardContext forwarding_;
  ClientProblems problems_;
  api::Router router_;
  agent::EventCutoff event_cutoff_;
  agent::RecentEvents recent_events_{event_cutoff_, agent::RecentEvents::Applies::by_default,
                                     router_};
  agent::DefaultToken default_token_;
  api::HttpServer server_;
  std::optional<xds::Port> grpc_port_;
  Loop dns_loop_{"dns"};
  dns::LinkDirectory dns_directory_;
  DnsPart dns_;
};

ClientRole::ClientRole(RoleParts parts, agent::ServerList servers,
                       std::shared_ptr<api::ClusterKeyring> keyring)
    : main_(parts.main),
      client_(parts.config, parts.identity, std::move(parts.ports), parts.jobs, std::move(servers),
              std::move(keyring), parts.tls, parts.give_up),
      queries_(parts.main, client_.link(), parts.metrics),
      views_(parts.main, parts.clock, client_.link(), {}, parts.metrics),
      forwarding_{client_.link(),
                  queries_,
                  views_,
                  parts.config.requests.kv_value_bytes_max,
                  parts.config.requests.txn_bytes_max,
                  parts.config.requests.discovery_max_stale,
                  &parts.tokens,
                  parts.config.node_name,
                  parts.config.local.locality.zone},
      problems_(parts, client_.link()),
      router_(std::move(parts.routes)),
      event_cutoff_(parts.jobs, std::bind_front(&agent::Link::call, &client_.link()),
                    parts.config.datacenter),
      default_token_(parts.tokens, recent_events_),
      server_(parts.main, http_limits(parts.config), default_token_, parts.metrics),
      dns_directory_(
          parts.main, dns_loop_, parts.clock, client_.link(),
          {.node = parts.config.node_name,
           .token = [tokens = &parts.tokens] { return tokens->secret_for(agent::TokenUse::dns); }},
          Rng(random_u64())),
      dns_(parts.config, std::move(parts.dns_sockets), dns_loop_, dns_directory_, view_limits,
           parts.clock, parts.metrics) {
  client_.link().translate_addresses(parts.config.requests.translates_addresses);
  agent::add_forward_routes(router_, forwarding_);
  if (has_grpc_port(parts.config)) {
    const auto state = [link = &client_.link(), clock = &parts.clock] {
      return xds::NodeState{link->reaches_leader(), clock->boot_now() - link->last_contact()};
    };
    grpc_port_.emplace(
        main_, xds::Node{default_token_, state, {parts.config.dns, parts.config.acl.enabled}},
        http_limits(parts.config), agent_xds_limits, parts.metrics);
  }
}

void ClientRole::connect(AgentPart& agent) {
  client_.security().connect([at = &agent] { return run_on(at->loop(), at->follow_cluster()); });
  agent.on_sync_problem(
      [this](const std::string& why) { client_.security().set_sync_problem(why); });
  agent.add_routes(router_);
  problems_.add_route(router_, agent);
  client_.link().on_reached([at = &agent] { at->sync_soon(); });
  client_.link().on_restored([at = &agent] { at->sync_after_restore(); });
}

void ClientRole::serve(std::vector<HttpSocket> sockets) {
  add(std::move(sockets));
  dns_.start();
}

void ClientRole::add(std::vector<HttpSocket> sockets) {
  for (HttpSocket& socket : sockets) {
    const bool is_grpc = grpc_port_ && socket.protocol == Protocol::grpc;
    (is_grpc ? grpc_port_->server() : server_).serve(socket.descriptor, std::move(socket.tls));
  }
}

Task<void> ClientRole::stop_fronts(Nanos grace) {
  co_await dns_.stop();
  if (grpc_port_) co_await grpc_port_->stop(grace);
  forwarding_.locks.stop();
  co_await server_.stop(grace);
  co_await forwarding_.locks.settle(grace);
}

void ClientRole::reconfigure(const AgentConfig& config) {
  const auto options = router_options(config);
  CONCLAVE_ASSERT_WHY(options.has_value(), "the router options were already validated");
  dns_.reconfigure(config.dns);
  main_.post([this, options = *options, limits = http_limits(config),
              zone = config.local.locality.zone,
              xds_options = xds::Options{config.dns, config.acl.enabled}] {
    forwarding_.zone = zone;
    router_.reconfigure(options);
    client_.link().translate_addresses(options.translate_addresses);
    server_.limit_connections_per_client(limits);
    if (grpc_port_) grpc_port_->reconfigure(limits, xds_options);
  });
}

}  // namespace

Result<std::unique_ptr<Role>> make_client_role(RoleParts parts) {
  const std::string directory = parts.identity.data_dir + "/agent";
  CONCLAVE_TRY(make_directories(directory));
  agent::ServerList servers(known_servers_path(parts.identity.data_dir));
  CONCLAVE_TRY(servers.load());
  CONCLAVE_TRY_ASSIGN(auto keyring,
                      api::ClusterKeyring::open(parts.config.encrypt, keyring_path(parts.config)));
  return std::make_unique<ClientRole>(std::move(parts), std::move(servers), std::move(keyring));
}

}  // namespace conclave::cli
