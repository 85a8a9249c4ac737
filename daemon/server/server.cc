#include "daemon/server/server.h"

#include <algorithm>
#include <utility>

#include "base/core/host_port.h"
#include "base/run/log.h"
#include "base/run/sleep.h"
#include "base/run/stall_meter.h"
#include "daemon/server/rejoin.h"
#include "cli/agent/process/server/zookeeper_part.h"
#include "daemon/expiry/clock_job.h"
#include "daemon/state/state_machine.h"
#include "raft/core/configuration.h"

namespace conclave::cli {
namespace {

/// An election or two.
constexpr Nanos hand_over_max = std::chrono::seconds(2);
/// For callers to confirm that they make no more calls. Dead and older ones never do.
constexpr Nanos goodbye_max = std::chrono::seconds(1);
constexpr Nanos look_for_leader_again = std::chrono::milliseconds(5);

daemon::ClusterIdentity cluster_identity(const raft::LogIdentity& log) {
  return {log.cluster_id == UuidBytes{} ? "" : format_uuid(log.cluster_id), log.recovery_epoch};
}

bool may_be_inquiry(const Hello& hello) {
  const auto caller = api::decode_rpc_identity(hello.details);
  return hello.purpose == Purpose::rpc && caller && !caller->is_server &&
         caller->cluster_id == UuidBytes{};
}

}  // namespace

ServerPart::ServerPart(const AgentConfig& config, const Identity& identity, ClusterPorts ports,
                       JobRunner& jobs, TlsPart& tls, Files files,
                       std::function<void(const std::string&)> give_up)
    : config_(config),
      identity_(identity),
      jobs_(jobs),
      ports_(std::move(ports)),
      store_(std::move(files.store)),
      reader_(store_->make_reader()),
      snapshots_(std::move(files.snapshots)),
      quarantine_(quarantine_by(identity.data_dir, give_up)),
      log_(std::move(files.log)),
      rejoin_(std::move(files.rejoin)),
      log_identity_(log_ ? log_->recovered.identity : raft::LogIdentity{}),
      keyring_(std::move(files.keyring)),
      certificates_(tls.nodes()),
      seal_(std::move(files.seal)),
      rpc_client_(
          main_, {}, [this] { return rpc_identity(); }, {}, node_tls(), metrics_),
      rpc_server_(
          main_, {}, [this] { return rpc_identity(); }, {}, metrics_),
      replica_(main_, clock_, metrics_, *store_, config.replica),
      etcd_(job_parts_, *store_, metrics_,
            {etcd_options(config, identity),
             {config.replica.quota_bytes, config.replica.free_space_min_bytes},
             identity.node_id,
             [this] { return raft_facts(); }}),
      zookeeper_watches_(main_, rpc_client_, rpc_server_,

                         config.node_name),
      feature_demand_(main_, rpc_client_, replica_, raft_, *seal_),
      verifier_({.jobs = jobs,
                 .store = *store_,
                 .replica = replica_,
                 .raft = raft_,
                 .rpc = rpc_client_,
                 .handlers = rpc_server_,
                 .node_id = identity.node_id,
                 .interval = config.verification_interval,
                 .incarnation = [this] { return log_identity_.incarnation; },
                 .quarantine = quarantine_by(identity.data_dir, give_up)}),
      membership_(jobs, rpc_client_, rpc_server_, replica_, raft_, *reader_, membership_options(),
                  {.take_part = [this] { enter(std::move(*std::exchange(log_, std::nullopt))); },
                   .met =
                       [this](const std::string& id, const std::string& address) {
                         if (consensus_) consensus_->links().suggest({id}, address);
                       },
                   .initialise = [this](const daemon::NewLog& made) { return initialise(made); },
                   .security_news = [this](std::uint64_t number) { security_.heard("", number); },
                   .check_writing =
                       [this](const daemon::ReadRows& rows, const std::string& secret,
                              api::Resource resource, const std::string& name) {
                         return check_writing(rows, secret, resource, name);
                       },
                   .give_up = std::move(give_up),
                   .send_hello = std::bind_front(&ServerPart::send_hello, this),
                   .look_at = std::bind_front(&ServerPart::look_at, this),
                   .look_in_backups = std::bind_front(&ServerPart::look_in_backups, this)}),
      cluster_security_(membership_.parts(), rpc_server_),
      security_(jobs, tls, identity, config.node_name,
                [this](const std::string&, daemon::SecurityCall call) {
                  return cluster_security_.controller().tell(std::move(call));
                }),
      snapshot_service_(
          main_, *snapshots_, *store_, replica_, [this] { return raft_.configuration(); },
          raft::NodeId{identity.node_id}),
      backups_({.jobs = jobs,
                .store = *store_,
                .snapshots = *snapshots_,
                .replica = replica_,
                .raft = raft_,
                .rpc = rpc_client_,
                .handlers = rpc_server_,
                .seal = *seal_,
                .node_id = identity.node_id,
                .node_name = config.node_name,
                .datacenter = config.datacenter,
                .data_dir = identity.data_dir,
                .free_space_min_bytes = config.replica.free_space_min_bytes,
                .cluster_id = [this] { return cluster_id(); },
                .epoch = [this] { return log_identity_.recovery_epoch; }}),
      trends_(jobs, replica_, rpc_client_, rpc_server_, config.node_name),
      shrinker_({.jobs = jobs,
                 .store = *store_,
                 .snapshots = *snapshots_,
                 .replica = replica_,
                 .cluster = membership_,
                 .rpc = rpc_client_,
                 .handlers = rpc_server_,
                 .node_id = identity.node_id,
                 .free_space_min_bytes = config.replica.free_space_min_bytes,
                 .is_automatic = config.auto_defrag}),
      federation_({.jobs = jobs,
                   .replica = replica_,
                   .reader = *reader_,
                   .seal = seal_,
                   .tls = node_tls(),
                   .options = federation_options(config, identity, main_, ports_.wan.has_value()),
                   .cluster = [this] { return cluster_identity(log_identity_); },
                   .has_acl = [this] { return acl_.enabled; },
                   .holds_back = [this] { return membership_.history().holds_back(); }}),
      listener_(
          main_, listener_limits(config), node_tls(),
          [this](std::shared_ptr<FramedStream> stream, Hello hello) {
            accept(std::move(stream), std::move(hello));
          },
          metrics_),
      wan_listener_(main_, listener_limits(config), node_tls(),
                    std::bind_front(&ServerPart::accept_link, this), metrics_),
      gauges_(jobs, {*store_, replica_, raft_, membership_}, config) {
  if (keyring_) {
    keyring_changes_.emplace(jobs, rpc_client_, rpc_server_, replica_, raft_, *reader_, keyring_,
                             identity.node_id);
  }
  replica_.connect(rpc_client_, rpc_server_);
  replica_.monitor_progress(metrics_, [this] { return log_identity_.incarnation; });
  snapshot_service_.transfer().connect(rpc_client_, rpc_server_);
  replica_.set_restorer(snapshot_service_);
  replica_.set_observer(backups_.change_log());
  backups_.configure(config.backup);
  snapshot_service_.set_seal(seal_);
  snapshot_service_.set_identity([this] {
    return daemon::SnapshotService::Identity(cluster_id(), log_identity_.recovery_epoch);
  });
  snapshot_service_.set_access_control(config.acl.enabled);
  snapshots_->on_installed([this] { replica_.state_replaced(); });
  snapshots_->set_configuration_at(
      [this](raft::Index index) { return consensus_->host().node().configuration_at(index); });
  certificates_->on_tightened([this] {
    rpc_client_.renew_connections();
    federation_.renew_links();
    if (consensus_) consensus_->links().reconnect();
  });
  replica_.on_feature_wanted([this](std::uint64_t level) { feature_demand_.want(level); });
  replica_.on_configuration([this](const raft::Configuration&) {
    if (consensus_) consensus_->follow_configuration();
  });
  daemon::add_clock_job(
      job_parts_, [this] { return raft::is_alone(raft_.configuration(), {identity_.node_id}); });
  daemon::add_deadline_job(job_parts_);
  daemon::add_reaping_jobs(job_parts_);
  daemon::add_history_job(job_parts_, *store_, config.replica.quota_bytes);
  daemon::add_advertising_job(job_parts_,
                              zookeeper_advertisement(zookeeper_addresses(config, identity)));
  jobs.add({.name = "first_feature_level", .scope = JobScope::term, .run = [this] {
              return choose_first_feature_level();
            }});
}

JobResult ServerPart::choose_first_feature_level() {
  const bool is_new = daemon::stored_revision(reader_->open().rows()) == 1;
  if (is_new) feature_demand_.begin_with(daemon::supported_feature_level);
  return {};
}

std::string ServerPart::cluster_id() const { return cluster_identity(log_identity_).id; }

Result<void> ServerPart::start() {
  StallMeter::of(main_).start(jobs_.clock(), metrics_);
  replica_.begin();
  for (Descriptor& socket : ports_.sockets) listener_.serve(socket.release());
  if (ports_.wan) {
    for (Descriptor& socket : *ports_.wan) wan_listener_.serve(socket.release());
  } else if (!ports_.wan.error().message.empty()) {
    log(config_.wan.join.empty() ? LogLevel::info : LogLevel::warn, "wan",
        "other datacenters must use the RPC port: {}", ports_.wan.error().message);
  }
  jobs_.start();
  CONCLAVE_TRY(security_.start(config_.against_cluster));
  return membership_.start();
}

Result<void> ServerPart::check_writing(const daemon::ReadRows& rows, const std::string& secret,
                                       api::Resource resource, const std::string& name) const {
  daemon::GrantSettings settings = acl_;
  settings.datacenter = config_.datacenter;
  CONCLAVE_TRY_ASSIGN(const api::SharedGrant grant,
                      daemon::grant_of(rows, secret, settings, clock_.wall_now()));
  return grant->check(resource, api::Level::write, name);
}

void ServerPart::reconfigure(const agent::AccessOptions& acl) {
  acl_ = grant_settings(acl);
  snapshot_service_.set_access_control(acl.enabled);
  membership_.set_access_control(acl.enabled);
}

Task<void> ServerPart::hand_over() {
  if (!raft_.is_leader()) co_return;
  log_info("server", "transferring leadership before shutdown");
  const Nanos deadline = clock_.boot_now() + hand_over_max;
  while (raft_.is_leader() && clock_.boot_now() < deadline) {
    // Given up after a while, and then tried with who is there.
    if (!raft_.is_transferring() && !raft_.transfer_leadership({})) co_return;
    co_await sleep_for(main_, look_for_leader_again);
  }
}

Task<void> ServerPart::settle(Nanos patience) {
  rpc_server_.refuse_calls();
  federation_.links().say_goodbye();
  const Nanos began = clock_.boot_now();
  for (Nanos waited{}; waited < patience; waited = clock_.boot_now() - began) {
    // In this order, because a write that ends on another loop becomes a reply.
    const bool had_writes = forwarded_writes_ > 0 || replica_.has_proposals();
    const api::RpcServer::Pending pending = co_await rpc_server_.pending();
    const bool expects_calls =
        waited < goodbye_max && (pending.calls || federation_.links().is_busy());
    if (!had_writes && !expects_calls && !pending.replies) break;
    co_await sleep_for(main_, look_for_leader_again);
  }
  co_await backups_.ship_rest();
  // Who was answered just now passes it on.
  co_await sleep_for(main_, look_for_leader_again);
}

void ServerPart::stop() {
  jobs_.stop();
  replica_.stop();
  listener_.stop();
  wan_listener_.stop();
  rpc_client_.stop();
  rpc_server_.stop();
  if (consensus_) consensus_->stop();
}

Task<Result<void>> ServerPart::leave() {
  co_await federation_.leave();
  const Result<void> done = co_await membership_.leave();
  if (!done) federation_.stay();
  co_return done;
}

void ServerPart::close() { store_->close(); }

void ServerPart::enter(raft::Wal::Opened log) {
  Consensus::Setting setting;
  setting.self = raft::NodeId{identity_.node_id};
  setting.address = join_host_port(identity_.address, config_.ports.server);
  setting.options = raft_options(config_);
  setting.applied = store_->applied();
  setting.partial_snapshot = snapshots_->partial();
  setting.tls = node_tls();
  consensus_ = std::make_unique<Consensus>(std::move(setting), std::move(log), main_, metrics_,
                                           replica_, *snapshots_);
  consensus_->links().set_node_names(
      [this](const raft::NodeId& id) { return membership_.name_of(id.value); });
  consensus_->links().on_older_boot([this] { replace_rolled_back_data(); });
  raft_.attach(&consensus_->host());
  replica_.start(consensus_->host());
}

/// Peers refuse this data directory for good, so the server rejoins like a damaged one. A process
/// at another address than the recorded one may be a copy, and must not replace its original.
void ServerPart::replace_rolled_back_data() {
  const raft::Node& node = consensus_->host().node();
  const raft::Server* self = find_server(node.configuration(), node.self());
  if (self == nullptr || self->address != join_host_port(identity_.address, config_.ports.server))
    return;
  const auto is_other = [&](const raft::NodeId& id) { return id != node.self(); };
  if (!quarantine_ || !has_quorum(node.configuration(), is_other)) return;
  std::exchange(quarantine_, nullptr)(
      "the data directory was rolled back: another server has seen a later start of it");
}

/// Answers a node that has no certificate, which is all that it gets here.
Task<void> ServerPart::enrol(std::shared_ptr<FramedStream> stream, std::string details) {
  auto reply = co_await cluster_security_.enrolment().on_unauthenticated(
      std::move(details), daemon::enrolment_binding(*stream->tls()));
  const std::string answer =
      reply ? encode_welcome(*reply)
            : encode_refusal({RefusalCode::certificate, reply.error().message});
  co_await FramedStream::close_with(std::move(stream), answer);
}

void ServerPart::accept_link(std::shared_ptr<FramedStream> stream, Hello hello) {
  if (membership_.history().holds_back()) return stream->close();
  if (is_link(hello.purpose)) return federation_.accept(std::move(stream), std::move(hello));
  main_.spawn("refusal",
              refuse(std::move(stream),
                     {RefusalCode::other_datacenter,
                      "this port only accepts links from other datacenters (`join -wan`)"}));
}

void ServerPart::accept(std::shared_ptr<FramedStream> stream, Hello hello) {
  if (is_link(hello.purpose)) return accept_link(std::move(stream), std::move(hello));
  if (membership_.history().holds_back() && !may_be_inquiry(hello)) {
    const Refusal refusal{RefusalCode::not_ready, membership_.history().refusal().error().message};
    return main_.spawn("refusal", refuse(std::move(stream), refusal));
  }
  if (hello.purpose == Purpose::enrol) {
    return main_.spawn("enrolment", enrol(std::move(stream), std::move(hello.details)));
  }
  if (hello.purpose == Purpose::rpc) {
    membership_.note_caller(stream->peer(), hello.details);
    return rpc_server_.accept(std::move(stream), hello);
  }
  if (consensus_) return consensus_->links().accept(std::move(stream), hello);
  main_.spawn("refusal",
              refuse(std::move(stream),
                     {RefusalCode::not_ready, "this server does not belong to a cluster yet"}));
}

daemon::etcd::RaftFacts ServerPart::raft_facts() const {
  if (!consensus_) return {};
  return {daemon::etcd::member_id_of(daemon::id_bytes(log_identity_.cluster_id).data),
          raft_.term().value, raft_.commit_index().value};
}

}  // namespace conclave::cli
