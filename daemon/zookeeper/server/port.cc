#include "daemon/zookeeper/server/port.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include "base/net/address.h"
#include "base/run/log.h"
#include "base/run/sleep.h"

namespace conclave::daemon::zookeeper {
namespace {

constexpr std::size_t receive_buffer_bytes = 64 << 10;
constexpr int accept_burst_max = 64;
constexpr Nanos accept_backoff = std::chrono::milliseconds(100);
/// A client has this long to finish the TLS handshake and send its first bytes, and to read the
/// response if those are a four-letter word.
constexpr Nanos first_bytes_time_max = std::chrono::seconds(10);
constexpr unsigned ticks_per_sweep = 4;
constexpr Nanos drain_check_period = std::chrono::milliseconds(5);

struct GaugeSources {
  const TreeSummary& summary;
  const Connections& connections;
};

struct PortGauge {
  const char* name;
  const char* help;
  std::uint64_t (*read)(const GaugeSources& of);
};

constexpr PortGauge port_gauges[] = {
    {"conclave.zookeeper.connections", "ZooKeeper connections to this server",
     [](const GaugeSources& of) { return of.connections.all().size(); }},
    {"conclave.zookeeper.watches", "ZooKeeper watches on this server",
     [](const GaugeSources& of) { return of.connections.watches().size(); }},
    {"conclave.zookeeper.sessions", "ZooKeeper sessions in the cluster",
     [](const GaugeSources& of) { return of.summary.sessions; }},
    {"conclave.zookeeper.nodes", "Nodes in the ZooKeeper tree",
     [](const GaugeSources& of) { return of.summary.nodes; }},
    {"conclave.zookeeper.ephemerals", "Ephemeral nodes in the ZooKeeper tree",
     [](const GaugeSources& of) { return of.summary.ephemerals; }},
    {"conclave.zookeeper.data_bytes", "Bytes of data in the ZooKeeper tree",
     [](const GaugeSources& of) { return of.summary.data_bytes; }},
    {"conclave.zookeeper.importing", "1 while an import keeps the ZooKeeper port closed",
     [](const GaugeSources& of) { return std::uint64_t{of.summary.is_importing}; }},
};

Counter& request_counter(Metrics& metrics, const char* kind) {
  return metrics.counter("conclave.zookeeper.requests", "Requests on the ZooKeeper port",
                         {{"kind", kind}});
}

}  // namespace

Port::Port(const HostParts& parts, std::shared_ptr<const ServerSettings> settings,
           PortSetting setting)
    : main_(parts.main),
      setting_(std::move(setting)),
      host_(
          parts, settings, [this] { connections_.run(); },
          [this](const Client& client, std::string_view why) { warn(client.address, why); }),
      connections_(host_, setting_.options, settings->node_name),
      started_at_(host_.now()),
      readiness_(std::make_shared<api::Readiness>(parts.main.executor())),
      receive_buffer_(receive_buffer_bytes),
      reads_(request_counter(parts.metrics, "read")),
      writes_(request_counter(parts.metrics, "write")),
      events_(parts.metrics.counter("conclave.zookeeper.events", "ZooKeeper watch events sent")) {
  readiness_->watch();
  for (const PortGauge& gauge : port_gauges)
    gauges_.push_back(&parts.metrics.gauge(gauge.name, gauge.help));
  parts.replica.on_changes(
      [this](const std::shared_ptr<const ChangeSet>& changes) { connections_.publish(*changes); });
}

Port::~Port() = default;

void Port::serve(int descriptor, std::shared_ptr<const ListenerTls> tls) {
  if (acceptors_.empty()) main_.spawn("ZooKeeper connections", tick_connections());
  acceptors_.push_back(std::make_shared<Acceptor>(main_.executor(), descriptor));
  main_.spawn("ZooKeeper accept", accept_all(acceptors_.back(), std::move(tls)));
}

void Port::reconfigure(std::shared_ptr<const ServerSettings> settings) {
  host_.reconfigure(std::move(settings));
  connections_.forget_rights();
}

Task<void> Port::accept_all(std::shared_ptr<Acceptor> acceptor,
                            std::shared_ptr<const ListenerTls> tls) {
  while (acceptor->is_open()) {
    const auto [error] = co_await acceptor->async_wait(Acceptor::wait_read, as_result);
    if (error || !acceptor->is_open()) co_return;
    if (!accept_ready(*acceptor, tls.get())) co_await sleep_for(main_, accept_backoff);
  }
}

bool Port::accept_ready(Acceptor& acceptor, const ListenerTls* tls) {
  for (int i = 0; i < accept_burst_max; ++i) {
    sockaddr_storage from{};
    socklen_t size = sizeof from;
    const int descriptor = ::accept4(acceptor.native_handle(), reinterpret_cast<sockaddr*>(&from),
                                     &size, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (descriptor < 0) {
      if (errno != EMFILE && errno != ENFILE && errno != ENOBUFS && errno != ENOMEM) return true;
      warn("a client", std::string(std::strerror(errno)) + "; raise the open file limit");
      return false;
    }
    // IPv6 has its port in the same place.
    const std::uint16_t client_port = ntohs(reinterpret_cast<sockaddr_in*>(&from)->sin_port);
    const auto socket =
        std::make_shared<ClientSocket>(*this, descriptor, address_text(from), client_port, tls);
    if (socket->is_within_limit()) {
      sockets_.insert(socket);
      socket->start();
    } else {
      host_.note_drop({socket->address()}, Drop::limit,
                      "its address has reached zookeeper.max_conns_per_client");
    }
  }
  return true;
}

Task<void> Port::tick_connections() {
  for (unsigned ticks = 0; !is_stopped_; ++ticks) {
    connections_.tick();
    if (ticks % ticks_per_sweep == 0) {
      close_sockets([before = host_.now() - first_bytes_time_max](const ClientSocket& socket) {
        return socket.connection() == nullptr && socket.accepted_at() < before;
      });
      update_metrics();
    }
    co_await sleep_for(main_, connection_tick);
  }
}

void Port::close_sockets(FunctionRef<bool(const ClientSocket&)> is_due) {
  for (auto at = sockets_.begin(); at != sockets_.end();) {
    if (ClientSocket& socket = **at++; is_due(socket)) socket.shared_from_this()->close();
  }
}

void Port::update_metrics() {
  const Traffic& traffic = connections_.traffic();
  reads_.add(traffic.reads - reads_.value());
  writes_.add(traffic.writes - writes_.value());
  events_.add(traffic.events - events_.value());
  const TreeSummary summary = host_.summary();
  for (std::size_t i = 0; i < gauges_.size(); ++i)
    gauges_[i]->set(static_cast<double>(port_gauges[i].read({summary, connections_})));
}

Task<void> Port::stop(Nanos grace) {
  for (const auto& acceptor : acceptors_) {
    boost::system::error_code ignored;
    acceptor->close(ignored);
  }
  close_sockets([](const ClientSocket& socket) { return socket.connection() == nullptr; });
  connections_.drain();
  for (const Nanos until = host_.now() + grace; !sockets_.empty() && host_.now() < until;)
    co_await sleep_for(main_, drain_check_period);
  close_sockets([](const ClientSocket&) { return true; });
  is_stopped_ = true;
}

void Port::warn(const std::string& address, std::string_view sentence) {
  if (warnings_.is_new(address + std::string(sentence), host_.now()))
    log_warn("zookeeper", "Closed a connection of {}: {}", address, sentence);
}

}  // namespace conclave::daemon::zookeeper
