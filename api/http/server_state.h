#pragma once

/// State shared by the connections of one server, on its loop. Connections keep it alive, because
/// coroutine frames that remain when a loop is destroyed may outlive the server. Internal to
/// api/http.

#include <array>
#include <atomic>
#include <boost/intrusive/list.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/http/connection.h"
#include "api/http/readiness.h"
#include "api/http/server.h"
#include "api/http/server_metrics.h"
#include "base/net/acceptor.h"
#include "base/run/clock.h"
#include "base/run/condition.h"
#include "base/run/sleep.h"

namespace conclave::api {

struct ServerState : std::enable_shared_from_this<ServerState> {
  ServerState(Loop& on_loop, HttpLimits with_limits, HttpServer::Handler& with_handler,
              Metrics& metrics_registry);

  Loop& loop;
  HttpLimits limits;
  HttpServer::Handler& handler;
  const Clock& clock;
  ServerMetrics metrics;
  boost::intrusive::list<Connection, boost::intrusive::base_hook<ConnectionHook>,
                         boost::intrusive::constant_time_size<false>>
      connections;
  /// Of the connections' sockets.
  std::shared_ptr<Readiness> readiness;
  Acceptor acceptor{loop, "http", &metrics.accept_errors};
  bool stopping = false;
  /// See Connection::may_read_body().
  std::map<const ClientAccount*, std::weak_ptr<void>> body_permits;
  /// Written on the loop, read anywhere.
  std::atomic<std::uint64_t> open{0};
  std::atomic<std::uint64_t> arriving{0};  ///< Connections on their way from another loop.
  std::atomic<std::uint64_t> parked{0};
  std::vector<ServerState*> partners;  ///< See HttpServer::share_connections_with().
  /// When a refusal may be logged again, for the port's pool and the blocking one. Partners share
  /// it, so that the log does not grow with the number of threads.
  using RefusalLogTimes = std::array<std::atomic<Nanos>, 2>;
  std::shared_ptr<RefusalLogTimes> next_refusal_log = std::make_shared<RefusalLogTimes>();

  /// One receive buffer and one head buffer serve all connections, because neither is in use across
  /// a suspension.
  std::vector<char> receive_buffer;
  std::string head_buffer;

  /// The value of the Date header, rendered once a second.
  const std::string& date();

  void opened();
  void closed();
  void changed_parked(int by);
  /// Limits how many refused clients may still be reading why: the oldest is closed when there is
  /// one too many.
  void wait_for_refused(const std::shared_ptr<Connection>& connection);
  /// A client without an address, on a UNIX socket, has no limit.
  Pool pool_of(const std::string& address, ClientPool pool) const;
  /// Counts and logs that `pool`, or else that of the descriptors, has no slot for a client.
  /// Returns the text for the client.
  std::string note_refusal(const std::string& address, ClientPool pool, bool has_descriptor);
  /// Starts the sweep if it is not running. One timer serves all connections.
  void keep_sweeping();

  Condition drained;

 private:
  void sweep();
  Nanos sweep_period() const;

  std::deque<std::weak_ptr<Connection>> refused_;
  Timer sweep_timer_;
  bool sweeping_ = false;
  std::int64_t date_second_ = -1;
  std::string date_;
};

}  // namespace conclave::api
