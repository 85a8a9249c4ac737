// A server that is also an agent: the copy of the state, and fronts that read it.

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "api/codec/writer.h"
#include "api/rpc/forwarded.h"
#include "base/core/assert.h"
#include "base/run/log.h"
#include "base/run/loop_thread.h"
#include "base/run/metrics/process_usage.h"
#include "base/run/random.h"
#include "base/run/run_on.h"
#include "base/run/run_together.h"
#include "base/run/sharing/resource_limits.h"
#include "base/run/stall_meter.h"
#include "cli/agent/process/agent_part.h"
#include "cli/agent/process/dns_part.h"
#include "cli/agent/process/role.h"
#include "cli/agent/process/server/agentless_part.h"
#include "daemon/server/front.h"
#include "daemon/server/server.h"
#include "cli/agent/process/server/server_problems.h"
#include "cli/agent/process/server/zookeeper_part.h"
#include "cli/agent/process/watches.h"
#include "daemon/clients/directory.h"
#include "daemon/dns/store_directory.h"
#include "daemon/request/key_quotas.h"
#include "daemon/request/large_reads.h"
#include "daemon/security/admin_token_keeper.h"
#include "daemon/security/certification.h"
#include "daemon/zookeeper/service/unpermitted.h"

namespace conclave::cli {
namespace {

/// ZooKeeper's clients resume elsewhere, so only their writes under way are waited for.
constexpr Nanos zookeeper_drain_max = std::chrono::seconds(1);
constexpr Nanos quota_recount_period = std::chrono::seconds(1);
/// Recounting takes at most a twentieth of the main loop's time.
constexpr int quota_rest_per_work = 20;
/// What a server needs to start, and what each front thread adds, with room for a few clients.
constexpr double server_descriptors = 64;
constexpr double front_descriptors = 12;

std::int64_t front_threads_of(const AgentConfig& config) {
  const std::int64_t wanted =
      config.front_threads >= 0
          ? config.front_threads
          : default_front_threads(core_limit(cores_by_affinity()), memory_limit());
  const double room = (process_usage().descriptors_max - server_descriptors) / front_descriptors;
  const auto fitting =
      static_cast<std::int64_t>(std::clamp(room, 0.0, static_cast<double>(wanted)));
  if (fitting < wanted) {
    log_warn("agent", "using {} front threads instead of {}: raise the open file limit (ulimit -n)",
             fitting, wanted);
  }
  return fitting;
}

std::string admin_endpoint_json(const AgentConfig& config) {
  api::AdminEndpoint endpoint{
      .server_name = daemon::server_name(config.datacenter, domain_of(config)),
      .http_url = own_url(config.http_addresses, config.ports.http, "http")};
  const std::string& issued = config.issued_tls.certificate_file;
  if (!issued.empty() && config.https_tls.certificate_file == issued && !config.https_tls.verify)
    endpoint.https_url = own_url(config.https_addresses, config.ports.https, "https");
  return api::to_json(endpoint);
}

Task<bool> stop_front(Front* front, Nanos grace) {
  co_await front->stop(grace);
  co_return true;
}

class ServerRole final : public Role {
 public:
  ServerRole(RoleParts parts, std::unique_ptr<ServerPart> server);
  ~ServerRole() override {
    if (front_threads_ > 0) discard_work(main_);
  }
  ServerRole(const ServerRole&) = delete;
  ServerRole& operator=(const ServerRole&) = delete;

  agent::Cluster& cluster() override { return *server_; }
  std::string cluster_id() const override { return server_->cluster_id(); }
  api::Upstream& upstream() override { return fronts_.front()->upstream(); }
  void connect(AgentPart& agent) override;
  Result<void> start() override;
  std::vector<Loop*> loops() override;
  void serve(std::vector<HttpSocket> sockets) override;
  void add(std::vector<HttpSocket> sockets) override;
  void reconfigure(const AgentConfig& config) override;
  Task<void> stop_fronts(Nanos grace) override;
  void stop() override { server_->stop(); }
  void join() override;
  void close() override {
    problems_->stop();
    server_->close();
  }

 private:
  void build_fronts(RoleParts& parts);
  void build_zookeeper_port(const RoleParts& parts);
  Task<JobResult> recount_quotas();
  /// What holds for all fronts.
  std::shared_ptr<const daemon::ServerSettings> settings_of(const AgentConfig& config);
  void set_zone(const AgentConfig& config);
  std::function<std::string()> dns_token() const {
    return [tokens = &tokens_] { return tokens->secret_for(agent::TokenUse::dns); };
  }

  const std::string node_name_;
  Loop& main_;
  Metrics& metrics_;
  const agent::OwnTokens& tokens_;
  const std::int64_t front_threads_;
  const daemon::agentless::LeaderOptions agentless_;  ///< A reload does not change the switches.
  std::unique_ptr<ServerPart> server_;
  const std::unique_ptr<daemon::Reader> reader_;  ///< Main's.
  daemon::ChangeRelay changes_{main_};
  daemon::LargeReads large_reads_;
  daemon::ClientDirectory clients_;
  Loop dns_loop_{"dns"};
  const std::unique_ptr<daemon::Reader> dns_reader_;  ///< nullptr if main reads for DNS.
  daemon::StoreDirectory dns_directory_;
  DnsPart dns_;
  agent::EventCutoff event_cutoff_;
  std::vector<std::unique_ptr<Front>> fronts_;
  std::vector<std::unique_ptr<agent::ClusterRegistry>> registries_;  ///< One for each front.
  std::optional<daemon::zookeeper::PortGroup> zookeeper_port_;
  std::shared_ptr<const ListenerTls> issued_tls_;
  std::optional<ServerProblems> problems_;
  std::shared_ptr<daemon::KeyQuotas> quotas_;  ///< nullptr if none are configured. Main thread.
  Job& quota_job_;
  daemon::AdminTokenKeeper admin_token_;
};

ServerRole::ServerRole(RoleParts parts, std::unique_ptr<ServerPart> server)
    : node_name_(parts.config.node_name),
      main_(parts.main),
      metrics_(parts.metrics),
      tokens_(parts.tokens),
      front_threads_(front_threads_of(parts.config)),
      agentless_(check_leader_options(parts.config)),
      server_(std::move(server)),
      reader_(server_->store().make_reader()),
      large_reads_(large_read_options(parts.config, parts.identity), parts.metrics),
      clients_(parts.jobs, server_->membership(), server_->rpc(), server_->rpc_server(),
               parts.identity.node_id, node_name_),
      dns_reader_(front_threads_ > 0 ? server_->store().make_thread_reader() : nullptr),
      dns_directory_(dns_reader_ ? dns_loop_ : main_, dns_loop_, parts.clock, server_->replica(),
                     dns_reader_ ? *dns_reader_ : *reader_, node_name_, Rng(random_u64())),
      dns_(parts.config, std::move(parts.dns_sockets), dns_loop_, dns_directory_, {}, parts.clock,
           parts.metrics),
      event_cutoff_(
          parts.jobs, [this](api::Request request) { return upstream().call(std::move(request)); },
          parts.config.datacenter),
      quota_job_(parts.jobs.add(
          {.name = "key_quotas", .run = [this](JobRun) { return recount_quotas(); }})),
      admin_token_(server_->membership().parts(), parts.identity.data_dir,
                   admin_endpoint_json(parts.config)) {
  issued_tls_ = parts.tls.issued();
  build_fronts(parts);
  build_zookeeper_port(parts);
  set_zone(parts.config);
}

void ServerRole::set_zone(const AgentConfig& config) {
  daemon::ServerWide& wide = *fronts_.front()->context().wide;
  const std::lock_guard lock(wide.mutex);
  wide.zone = config.local.locality.zone;
}

Task<JobResult> ServerRole::recount_quotas() {
  const auto quotas = quotas_;
  Nanos worked{};
  if (quotas != nullptr) worked = co_await daemon::recount_quotas(&main_, reader_.get(), quotas);
  daemon::show_quota_usage(metrics_, quotas.get());
  if (quotas == nullptr) co_return when_woken;
  co_return std::max(quota_recount_period, worked * quota_rest_per_work);
}

void ServerRole::build_fronts(RoleParts& parts) {
  const AgentConfig& config = parts.config;
  const FrontShared shared{parts.main,
                           server_->store(),
                           changes_,
                           large_reads_,
                           server_->replica(),
                           server_->leases(),
                           server_->membership(),
                           server_->rpc(),
                           parts.clock,
                           parts.metrics,
                           server_->snapshots(),
                           server_->keyring_changes(),
                           server_->security_operations(),
                           settings_of(config),
                           std::move(parts.routes),
                           http_limits(config),
                           config.etcd_requires_tls,
                           has_grpc_port(config),
                           config.dns,
                           config.replica.rpc_hold_timeout,
                           parts.tokens,
                           event_cutoff_,
                           server_->seal(),
                           server_->federation(),
                           server_->etcd().shared(),
                           server_->zookeeper_watches(),
                           server_->backups(),
                           server_->verifier(),
                           server_->trends(),
                           server_->shrinker(),
                           server_->membership().history(),
                           config.http_host_names,
                           server_->rpc_server(),
                           server_->forwarded_writes()};
  dns_directory_.permit(shared.settings, dns_token());
  if (front_threads_ == 0) fronts_.push_back(std::make_unique<Front>(&main_, "main", shared));
  for (std::int64_t n = 0; n < front_threads_; ++n) {
    fronts_.push_back(std::make_unique<Front>(nullptr, "front" + std::to_string(n), shared));
    if (n > 0) fronts_.front()->share_connections_with(*fronts_.back());
    StallMeter::of(main_).watch(fronts_.back()->loop());
  }
  metrics_.gauge("conclave.front_threads", "Threads that serve clients; 0 = the main thread does")
      .set(static_cast<double>(front_threads_));
  for (const auto& front : fronts_) {
    front->context().clients = &clients_;
    clients_.local().add_loop(front->loop());
  }
  Front& first = *fronts_.front();
  clients_.find_unpermitted_with([front = &first.context()] {
    return run_on(front->loop, daemon::zookeeper::find_unpermitted_clients(front));
  });
  problems_.emplace(parts, *server_, first.context());
  for (const auto& front : fronts_) front->context().problems = &problems_->monitor();
  dns_directory_.ask_elsewhere_through(first.upstream());
  daemon::Federation& federation = server_->federation();
  federation.links().serve_with(std::bind_front(&InProcessUpstream::call_until, &first.upstream()));
  federation.parts().replication_token = [tokens = &tokens_] {
    return tokens->secret_for(agent::TokenUse::replication);
  };
  server_->rpc_server().add_lasting(api::http_rpc, first.forwarded_handler(main_, shared));
}

void ServerRole::build_zookeeper_port(const RoleParts& parts) {
  const daemon::ZkAdvertise addresses = zookeeper_addresses(parts.config, parts.identity);
  if (!addresses.has_port()) return;
  std::vector<daemon::AccessContext*> contexts;
  contexts.reserve(fronts_.size());
  for (const auto& front : fronts_) {
    front->context().zookeeper_port = addresses;
    contexts.push_back(&front->context());
  }
  daemon::zookeeper::PortSetting setting =
      zookeeper_setting(parts.config, parts.identity, server_->raft_control(), server_->replica());
  if (!setting.options.requires_tls) setting.optional_tls = issued_tls_.get();
  daemon::zookeeper::add_keytab_job(parts.jobs, setting.kerberos);
  zookeeper_port_.emplace(
      daemon::zookeeper::PortGroup::Parts{main_, changes_, server_->zookeeper_timers(),
                                          large_reads_},
      std::move(setting), contexts);
  server_->zookeeper_watches().attach(*zookeeper_port_);
}

std::shared_ptr<const daemon::ServerSettings> ServerRole::settings_of(const AgentConfig& config) {
  auto settings = std::make_shared<daemon::ServerSettings>(server_settings(config));
  settings->agentless_services = agentless_.services;
  settings->external_checks = agentless_.external_checks;
  settings->is_recovery_token = [tokens = &tokens_](std::string_view secret) {
    return tokens->is_recovery(secret);
  };
  if (!config.key_quotas.empty()) {
    settings->key_quotas =
        std::make_shared<daemon::KeyQuotas>(config.key_quotas, settings->grant_settings());
  }
  main_.post([this, quotas = settings->key_quotas] {
    quotas_ = quotas;
    quota_job_.wake();
  });
  return settings;
}

void ServerRole::connect(AgentPart& agent) {
  server_->security().connect([at = &agent] { return run_on(at->loop(), at->follow_cluster()); });
  agent.on_sync_problem(
      [this](const std::string& why) { server_->security().set_sync_problem(why); });
  for (const auto& front : fronts_) {
    registries_.push_back(make_cluster_registry(front->context(), server_->heartbeats()));
    agent.add_routes(front->router(), registries_.back().get());
  }
  if (registries_.front()->is_on()) agent.yield_services_to(*registries_.front());
  connect_probes(server_->check_leader(), server_->membership().parts(), agent);
  server_->replica().before_changes(std::bind_front(&daemon::ChangeRelay::append, &changes_));
  server_->replica().on_changes([this](const std::shared_ptr<const daemon::ChangeSet>& changes) {
    // First: who is told of a change over HTTP may ask DNS next.
    if (dns_.is_on()) dns_directory_.publish(changes);
    changes_.release();
  });
  server_->replica().on_changes(
      [at = &agent](const std::shared_ptr<const daemon::ChangeSet>& changes) {
        if (!changes->topics.empty() && changes->topics.front().kind == daemon::TopicKind::restore)
          at->sync_after_restore();
      });
  server_->replica().on_leadership([this, at = &agent](bool leading) {
    if (!leading) return;
    log_info("server", "New leader elected: payload={}", node_name_);
    at->sync_soon();
  });
}

Result<void> ServerRole::start() {
  if (auto started = server_->start(); !started) {
    server_->stop();
    return started;
  }
  return {};
}

void ServerRole::serve(std::vector<HttpSocket> sockets) {
  if (front_threads_ > 0) log_info("agent", "Serving clients on {} threads", front_threads_);
  for (const auto& front : fronts_) front->start();
  if (zookeeper_port_) zookeeper_port_->start();
  add(std::move(sockets));
  dns_.start();
}

void ServerRole::add(std::vector<HttpSocket> sockets) {
  std::vector<HttpSocket> others;
  for (HttpSocket& socket : sockets) {
    const bool is_client_port =
        socket.protocol == Protocol::etcd || socket.protocol == Protocol::zookeeper;
    if (socket.tls == nullptr && is_client_port) socket.tls = issued_tls_;
    if (socket.protocol == Protocol::zookeeper) {
      zookeeper_port_->serve(socket.descriptor, std::move(socket.tls));
    } else {
      others.push_back(std::move(socket));
    }
  }
  fronts_.front()->serve(std::move(others));
}

std::vector<Loop*> ServerRole::loops() {
  std::vector<Loop*> loops = dns_.loops();
  for (const auto& front : fronts_) loops.push_back(&front->loop());
  return loops;
}

/// What a front holds is exchanged on its own loop.
void ServerRole::reconfigure(const AgentConfig& config) {
  const auto settings = settings_of(config);
  const auto options = router_options(config);
  CONCLAVE_ASSERT_WHY(options.has_value(), "the router options were already validated");
  dns_.reconfigure(config.dns);
  set_zone(config);
  dns_directory_.permit(settings, dns_token());
  for (const auto& front : fronts_)
    front->reconfigure(settings, *options, http_limits(config), config.dns);
  if (zookeeper_port_) zookeeper_port_->reconfigure();
  main_.post([this, config] {
    problems_->reconfigure(config);
    server_->reconfigure(config.acl);
    admin_token_.set_endpoint(admin_endpoint_json(config));
    server_->backups().configure(config.backup);
    server_->check_leader().reconfigure(check_leader_options(config));
  });
}

Task<void> ServerRole::stop_fronts(Nanos grace) {
  co_await server_->hand_over();
  co_await dns_.stop();
  if (zookeeper_port_) co_await zookeeper_port_->stop(std::min(grace, zookeeper_drain_max));
  std::vector<Task<bool>> stops;
  stops.reserve(fronts_.size());
  for (const auto& front : fronts_) stops.push_back(stop_front(front.get(), grace));
  co_await run_together(&main_, "stop a front", std::move(stops));
  co_await server_->settle(grace);
}

void ServerRole::join() {
  dns_.join();
  for (const auto& front : fronts_) front->join();
  large_reads_.stop();
}

}  // namespace

Result<std::unique_ptr<Role>> make_server_role(RoleParts parts) {
  CONCLAVE_TRY_ASSIGN(auto server,
                      ServerPart::open(parts.config, parts.identity, std::move(parts.ports),
                                       parts.jobs, parts.tls, parts.give_up));
  return std::make_unique<ServerRole>(std::move(parts), std::move(server));
}

}  // namespace conclave::cli
