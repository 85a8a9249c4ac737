#include "cli/agent/process/server/server_problems.h"

#include <functional>
#include <vector>

#include "base/run/run_on.h"
#include "daemon/clients/directory.h"
#include "daemon/etcd/service/browsing.h"
#include "daemon/problems/loopback.h"
#include "daemon/replica/replica.h"
#include "daemon/request/authorization/permissions.h"
#include "daemon/request/cluster_state.h"
#include "daemon/state/verification.h"
#include "daemon/verification/report.h"
#include "daemon/zookeeper/service/browsing.h"

namespace conclave::cli {
namespace {

/// Runs on the front's loop, while the main loop waits for it and leaves `facts` alone.
/// Returns whether the default policy is deny.
Task<bool> add_front_reports(daemon::ServerContext* front, daemon::problems::Facts* facts,
                             daemon::RaftConfigurationView view) {
  std::vector<api::etcd::ServerReport> etcd_servers;
  std::vector<api::zookeeper::PortReport> zookeeper_servers;
  for (const daemon::RaftServerView& server : view.servers) {
    etcd_servers.push_back({.id = server.id, .name = server.name});
    zookeeper_servers.push_back({.id = server.id, .name = server.name});
  }
  facts->has_access_control = front->settings->acl.enabled;
  facts->etcd = daemon::etcd::status_of_keyspace(*front->keyspace, std::move(etcd_servers));
  facts->zookeeper = daemon::zookeeper::status_of_tree(*front, std::move(zookeeper_servers),
                                                       front->zookeeper_port);
  const daemon::ReportSetting setting{
      .interval = front->verifier->interval(),
      .now = facts->now,
      .is_available = daemon::current_feature_level(*front) >= daemon::release_0_3_level};
  facts->verification = daemon::verification_report(
      daemon::read_verification(daemon::whole_state(*front).rows()), setting);
  co_return facts->has_access_control && front->settings->acl.otherwise == api::Level::deny;
}

}  // namespace

ServerProblems::ServerProblems(const RoleParts& parts, ServerPart& server,
                               daemon::ServerContext& front)
    : server_(server),
      tls_(parts.tls),
      add_process_facts_(parts.config, parts.tls),
      front_(front),
      is_reachable_without_key_(parts.config.encrypt.empty() &&
                                !daemon::problems::is_loopback_address(parts.identity.address)),
      examiner_(
          {.jobs = parts.jobs,
           .store = server.store(),
           .replica = server.replica(),
           .cluster = server.membership(),
           .rpc = server.rpc(),
           .handlers = server.rpc_server(),
           .node_name = parts.config.node_name,
           .complete_node = std::bind_front(&ServerProblems::complete_node, this),
           .security_report = [this] { return server_.security_operations().security_report(); },
           .complete_cluster = std::bind_front(&ServerProblems::complete_cluster, this)}) {
  reconfigure(parts.config);
}

void ServerProblems::reconfigure(const AgentConfig& config) {
  settings_ = config.shared_settings;
  unused_client_cas_ = config.unused_client_cas;
  etcd_needs_certificates_ = config.ports.etcd > 0 && config.etcd_tls.verify;
}

void ServerProblems::complete_node(daemon::problems::NodeFacts& facts) const {
  add_process_facts_(facts);
  facts.settings = settings_;
  facts.unused_client_cas = unused_client_cas_;
  facts.etcd_needs_certificates = etcd_needs_certificates_;
  facts.clients = front_.clients->local().pressure();
  const daemon::ReadinessFacts readiness = daemon::readiness_facts(server_.replica());
  if (!daemon::serves_stale_reads(readiness)) facts.not_ready = daemon::why_not_ready(readiness);
  facts.bootstrap_expect = server_.membership().bootstrap_expect();
  const daemon::MembershipParts& members = server_.membership().parts();
  facts.refused_nodes = members.refused.list(members.clock.boot_now());
  facts.refused_nodes.merge(server_.listener().refused_nodes().list(members.clock.boot_now()));
  for (const daemon::ForeignServer& foreign : server_.membership().foreign_servers()) {
    facts.foreign_servers[foreign.address] = foreign.reason;
  }
  const daemon::HistoryGuard& history = server_.membership().history();
  for (const daemon::ForeignServer& rival : history.rivals())
    facts.foreign_servers[rival.address] = rival.reason;
  facts.sign_of_life = history.obstacle();
}

Task<void> ServerProblems::complete_cluster(daemon::problems::Facts* facts,
                                            daemon::RaftConfigurationView view) {
  facts->accepts_any_node = is_reachable_without_key_ && !tls_.nodes()->options().verify_incoming;
  const bool denies =
      co_await run_on(front_.loop, add_front_reports(&front_, facts, std::move(view)));
  if (denies && (facts->etcd.is_enabled || facts->zookeeper.is_enabled)) {
    facts->unpermitted_clients =
        (co_await front_.clients->report_unpermitted(daemon::listed_clients_max)).unpermitted;
  }
  facts->agentless = server_.check_leader().report();
  facts->held_leases = server_.membership().held_leases();
  facts->backups = co_await server_.backups().report();
  facts->federation = co_await server_.federation().report();
}

}  // namespace conclave::cli
