#include "cli/agent/process/server/zookeeper_part.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "base/core/host_port.h"
#include "base/run/log.h"
#include "daemon/replica/replica.h"
#include "daemon/tables/row.h"
#include "daemon/tables/zookeeper/clients.h"

namespace conclave::cli {
namespace {

/// A follower that has answered within this time counts as synced, unless it is behind.
constexpr Nanos synced_silence_max = std::chrono::seconds(2);

daemon::zookeeper::Ensemble ensemble_of(const daemon::RaftControl& raft,
                                        const daemon::Replica& replica, const std::string& self) {
  daemon::zookeeper::Ensemble ensemble{.mode = "observer"};
  const std::vector<raft::PeerStanding> peers = raft.peers();
  const raft::Configuration configuration = raft.configuration();
  for (std::size_t i = 0; i < configuration.servers.size(); ++i) {
    const raft::Server& server = configuration.servers[i];
    if (server.id.value == self) ensemble.server_id = i + 1;
    if (server.suffrage != raft::Suffrage::voter) continue;
    if (server.id.value == self) ensemble.mode = "follower";
    const auto peer = std::ranges::find(peers, server.id, &raft::PeerStanding::id);
    if (peer == peers.end() || server.id.value == self) continue;
    ++ensemble.followers;
    if (replica.is_follower_behind(server.id.value)) continue;
    if (peer->ticks_since_heard <=
        static_cast<std::uint64_t>(synced_silence_max / raft.tick_length()))
      ++ensemble.synced_followers;
  }
  if (raft.is_leader()) ensemble.mode = configuration.servers.size() == 1 ? "standalone" : "leader";
  return ensemble;
}

}  // namespace

daemon::ZkAdvertise zookeeper_addresses(const AgentConfig& config, const Identity& identity) {
  const auto address_of = [&](std::int64_t port) {
    if (port <= 0) return std::string();
    return join_host_port(advertised_among(config.zookeeper_addresses, identity), port);
  };
  const Ports& ports = config.ports;
  if (!config.zookeeper.requires_tls)
    return {identity.node_id, address_of(ports.zookeeper), address_of(ports.zookeeper_tls)};
  return {identity.node_id, "",
          address_of(ports.zookeeper_tls > 0 ? ports.zookeeper_tls : ports.zookeeper)};
}

daemon::Advertisement zookeeper_advertisement(const daemon::ZkAdvertise& addresses) {
  const auto is_stored = [addresses](const daemon::ReadRows& rows) {
    using daemon::zookeeper::PortRow;
    const auto stored =
        daemon::read_row<PortRow>(rows, daemon::zookeeper::port_key(addresses.node_id));
    return stored.value_or(PortRow{}) == PortRow{addresses.address, addresses.tls_address};
  };
  const auto warn = [] {
    log_warn("zookeeper",
             "The ZooKeeper port closes every connection until all servers run 0.3.0 or later");
  };
  return {"zookeeper_address", {.body = daemon::ZkCommand{addresses}}, is_stored, warn};
}

daemon::zookeeper::PortSetting zookeeper_setting(const AgentConfig& config,
                                                 const Identity& identity,
                                                 const daemon::RaftControl& raft,
                                                 const daemon::Replica& replica) {
  return {config.zookeeper,
          config.ports.zookeeper,
          config.ports.zookeeper_tls,
          [&raft, &replica, self = identity.node_id] { return ensemble_of(raft, replica, self); },
          {config.zookeeper.kerberos, identity.data_dir + "/kerberos.rcache"}};
}

}  // namespace conclave::cli
