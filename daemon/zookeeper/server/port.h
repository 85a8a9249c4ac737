#pragma once

/// The ZooKeeper port of a server: accepts sockets for daemon/zookeeper/connection, keeps its time,
/// and shows its metrics. It runs on the main thread, where commands are applied, whatever the
/// front threads.

#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/http/readiness.h"
#include "base/net/repeats.h"
#include "daemon/zookeeper/connection/connections.h"
#include "daemon/zookeeper/server/link.h"
#include "daemon/zookeeper/service/server_host.h"

namespace conclave::daemon::zookeeper {

/// This server among the others, in ZooKeeper's terms.
struct Ensemble {
  std::string_view mode;  ///< standalone, leader, follower or observer.
  std::size_t server_id = 0;
  std::size_t followers = 0;  ///< Only a leader knows these two.
  std::size_t synced_followers = 0;
};

struct PortSetting {
  Options options;
  std::int64_t port = 0;  ///< <= 0 = off, like the next.
  std::int64_t tls_port = 0;
  std::function<Ensemble()> ensemble;
};

class Port {
 public:
  /// Registers with the replica, so before its start().
  Port(const HostParts& parts, std::shared_ptr<const ServerSettings> settings, PortSetting setting);
  ~Port();

  /// Owns the listening socket from now on.
  void serve(int descriptor, std::shared_ptr<const ListenerTls> tls);
  void reconfigure(std::shared_ptr<const ServerSettings> settings);
  /// Stops accepting, and closes each connection when its writes are answered, or after `grace`.
  Task<void> stop(Nanos grace);

  const PortSetting& setting() const { return setting_; }
  ServerHost& host() { return host_; }
  const Connections& connections() const { return connections_; }
  const std::set<std::shared_ptr<Link>>& links() const { return links_; }
  Nanos uptime() const { return host_.now() - started_at_; }

 private:
  friend class Link;
  using Acceptor = boost::asio::posix::basic_stream_descriptor<Executor>;

  Task<void> accept_all(std::shared_ptr<Acceptor> acceptor, std::shared_ptr<const ListenerTls> tls);
  /// False: the process is short of descriptors or memory.
  bool accept_ready(Acceptor& acceptor, const ListenerTls* tls);
  Task<void> keep_time();
  void close_links(FunctionRef<bool(const Link&)> is_due);
  void update_metrics();
  void warn(const std::string& address, std::string_view sentence);

  Loop& main_;
  const PortSetting setting_;
  ServerHost host_;
  Connections connections_;
  const Nanos started_at_;
  const std::shared_ptr<api::Readiness> readiness_;
  std::vector<char> receive_buffer_;
  std::vector<std::shared_ptr<Acceptor>> acceptors_;
  std::set<std::shared_ptr<Link>> links_;
  Repeats warnings_;
  Counter& reads_;
  Counter& writes_;
  Counter& events_;
  std::vector<Gauge*> gauges_;  ///< In the order of their table.
  bool is_stopped_ = false;
};

}  // namespace conclave::daemon::zookeeper
