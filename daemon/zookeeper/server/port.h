#pragma once

/// The ZooKeeper port of a server. It accepts sockets for daemon/zookeeper/connection, drives their
/// timeouts and exports their metrics. It always runs on the main thread, where commands are
/// applied, even if the server has front threads.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/http/readiness.h"
#include "base/net/acceptor.h"
#include "base/net/repeats.h"
#include "daemon/zookeeper/connection/connections.h"
#include "daemon/zookeeper/server/client_socket.h"
#include "daemon/zookeeper/service/server_host.h"

namespace conclave::daemon::zookeeper {

/// Describes this server's role in the cluster, in ZooKeeper's terms.
struct Ensemble {
  std::string_view mode;  ///< standalone, leader, follower or observer.
  std::size_t server_id = 0;
  std::size_t followers = 0;  ///< Only a leader counts followers.
  std::size_t synced_followers = 0;
};

struct PortSetting {
  Options options;
  std::int64_t port = 0;  ///< A port is off unless its number is positive.
  std::int64_t tls_port = 0;
  std::function<Ensemble()> ensemble;
};

class Port {
 public:
  /// The port subscribes to the replica's changes, so construct it before the replica starts.
  Port(AccessContext& context, LeaderTimers& timers, LargeReads& large_reads, PortSetting setting);
  ~Port();

  /// Takes ownership of a listening socket.
  void serve(int descriptor, std::shared_ptr<const ListenerTls> tls);
  /// Call it after the context's settings have changed.
  void reconfigure();
  /// Call it after each applied batch.
  void publish(const ChangeSet& changes) { connections_.publish(changes); }
  /// Stops accepting, and closes each connection when its writes are answered, or after `grace`.
  Task<void> stop(Nanos grace);

  const PortSetting& setting() const { return setting_; }
  ServerHost& host() { return host_; }
  const Connections& connections() const { return connections_; }
  const std::set<std::shared_ptr<ClientSocket>>& sockets() const { return sockets_; }
  Nanos uptime() const { return host_.now() - started_at_; }

 private:
  friend class ClientSocket;

  void admit(const std::shared_ptr<const ListenerTls>& tls, Descriptor accepted,
             const sockaddr_storage& peer);
  Task<void> tick_connections();
  void close_sockets(FunctionRef<bool(const ClientSocket&)> is_due);
  void update_metrics();
  void warn(const std::string& address, std::string_view sentence);

  Loop& main_;
  const PortSetting setting_;
  ServerHost host_;
  Connections connections_;
  const Nanos started_at_;
  const std::shared_ptr<api::Readiness> readiness_;
  std::vector<char> receive_buffer_;
  Acceptor acceptor_{main_, "zookeeper"};
  std::set<std::shared_ptr<ClientSocket>> sockets_;
  Repeats warnings_;
  Counter& reads_;
  Counter& writes_;
  Counter& events_;
  std::vector<Gauge*> gauges_;  ///< One gauge for each row of port_gauges.
  bool is_stopped_ = false;
};

}  // namespace conclave::daemon::zookeeper
