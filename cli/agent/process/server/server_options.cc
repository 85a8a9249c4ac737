// How a server presents itself to the others.

#include "base/core/thresholds.h"
#include "base/net/dial.h"
#include "cli/agent/process/client_part.h"
#include "cli/agent/process/options.h"
#include "daemon/server/server.h"

namespace conclave::cli {

daemon::agentless::LeaderOptions check_leader_options(const AgentConfig& config) {
  return {.services = config.requests.agentless_services,
          .external_checks = config.requests.external_checks,
          .update_interval = config.local.check_update_interval,
          .output_bytes_max = config.local.output_bytes_max,
          .discards_output = config.local.discard_check_output};
}

daemon::MembershipOptions ServerPart::membership_options() const {
  daemon::MembershipOptions options;
  daemon::NodeInfo& card = options.card;
  card = node_info(config_, identity_);
  card.expect = static_cast<std::uint64_t>(config_.bootstrap_expect);
  options.look_up = server_lookup(config_, main_);
  const bool joins = !config_.start_join.empty() || !config_.retry_join.empty() || options.look_up;
  options.bootstraps_if_first = config_.dev && joins;
  card.bootstrap = config_.bootstrap && !options.bootstraps_if_first;
  options.bootstrap_expect = card.bootstrap ? 1 : card.expect;
  if (log_) {
    card.incarnation = daemon::id_bytes(log_identity_.incarnation);
    card.cluster_id = daemon::id_bytes(log_identity_.cluster_id);
    card.recovery_epoch = log_identity_.recovery_epoch;
    options.recorded = recorded_servers(log_->recovered);
  }
  options.promise_path = identity_.data_dir + "/raft/bootstrap";
  options.left_path = identity_.data_dir + "/raft/left";
  options.copy_path = identity_.data_dir + "/raft/copy";
  options.raft_directory = identity_.data_dir + "/raft";
  options.allows_split_brain = config_.allow_split_brain;
  options.has_backups = !config_.backup.destination.empty();
  options.start_join = config_.start_join;
  options.retry_join = config_.retry_join;
  options.retry_interval = config_.retry_interval;
  options.retry_max = config_.retry_max;
  options.rejoin_after_leave = config_.rejoin_after_leave;
  if (rejoin_) {
    card.expect = 0;
    card.bootstrap = false;
    options.bootstraps_if_first = false;
    options.is_rejoining = true;
    options.retry_join.insert(options.retry_join.end(), rejoin_->begin(), rejoin_->end());
  }
  options.autopilot = config_.autopilot;
  options.upkeep.reap_after = std::min(config_.reconnect_timeout, thresholds.member_retention);
  options.leases.ttl = config_.node_lease_ttl;
  options.leases.is_fixed = config_.is_node_lease_ttl_set;
  options.domain = domain_of(config_);
  options.certifies_agents = config_.auto_encrypt.allow_tls;
  options.access.enabled = config_.acl.enabled;
  options.access.seal = seal_;
  const auto first = config_.acl.tokens.find(agent::TokenUse::initial_management);
  if (first != config_.acl.tokens.end()) options.access.initial_management = first->second;
  return options;
}

api::RpcIdentity ServerPart::rpc_identity() const {
  api::RpcIdentity self;
  self.node_id = identity_.node_id;
  self.name = config_.node_name;
  self.datacenter = config_.datacenter;
  self.cluster_id = log_identity_.cluster_id;
  self.recovery_epoch = log_identity_.recovery_epoch;
  self.is_server = true;
  return self;
}

Task<Result<HelloAnswer>> ServerPart::send_hello(std::string address) {
  DialOptions wish{.address = std::move(address),
                   .hello = {Purpose::rpc, api::encode_rpc_identity(rpc_identity())},
                   .timeout = std::chrono::milliseconds(api::RpcOptions{}.dial_timeout_ms),
                   .tls = node_tls()};
  CONCLAVE_CO_TRY_ASSIGN(Dialled dialled, co_await dial(main_, std::move(wish)));
  if (!dialled.answer.refusal) dialled.stream->close();
  co_return std::move(dialled.answer);
}

}  // namespace conclave::cli
