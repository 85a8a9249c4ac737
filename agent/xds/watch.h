#pragma once

/// Blocking queries that the xDS streams of one loop share: one for each service and token, and one
/// for each token's list of services. A query runs while a stream subscribes to it. Loop thread
/// only.
///
/// The last quarter of the watches is a reserve, of which one client gets at most half. So neither
/// a stream with thousands of names nor a client with thousands of streams locks the others out.
///
/// While the node is not ready, queries accept stale data as DNS does. A watch then also outlives
/// its streams, because an agent without a server could not get its result again.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/dns/options.h"
#include "agent/xds/http_api.h"
#include "api/http/exchange.h"
#include "api/model/catalog.h"
#include "api/query/blocking_query.h"
#include "api/xds/stream.h"
#include "base/net/repeats.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/sleep.h"

namespace conclave::xds {

struct Options {
  dns::DnsOptions dns;  ///< Its domains and its limits for stale data apply to xDS too.
  bool has_acl = false;
};

struct NodeState {
  bool is_ready =
      false;        ///< See daemon/core/replica/readiness.h. An agent is as ready as its server.
  Nanos silence{};  ///< Time since the last contact with a leader.
};

/// The agent or server that has the port. It must exist until the port stops.
struct Node {
  HttpApi& http;
  std::function<NodeState()> state;  ///< Called on the port's loop.
  Options options;
};

struct Watch {
  struct Key {
    std::string token;
    std::string service;  ///< "" = the list of services.
    std::string datacenter = {};
    /// Each DNS name has its own watch, so that the limit of watches also bounds `encoded`.
    std::string dns_name = {};

    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Encoded {
    api::xds::Assignment assignment;
    std::uint64_t changed_at = 0;  ///< The latest of the watches that it was made from.
  };

  Watch(Loop& loop, Key what) : key(std::move(what)), timer(loop.executor()) {}

  const Key key;
  bool is_usable = false;     ///< The last query has succeeded, or an older result may be served.
  bool is_confirmed = false;  ///< The node has been ready since the result's query began.
  bool must_repeat = false;   ///< The node's readiness has changed since the last query began.
  std::uint64_t index = 0;    ///< The result's X-Consul-Index.
  std::optional<api::GrpcStatus> refusal;
  /// When the result last changed, by a counter that all watches of the loop share.
  std::uint64_t changed_at = 0;
  std::vector<api::ServiceEntry> instances;  ///< Their api::xds::routing_part().
  api::xds::ServiceNames services;
  /// The assignments of the name whose first reading this watch serves, by zone and reading.
  std::map<std::pair<std::string, std::size_t>, Encoded> encoded;

  std::multiset<api::Exchange*> subscribers;  ///< Each is woken when anything above changes.
  std::unique_ptr<api::Parked> parked;
  Timer timer;  ///< Cancelling it wakes the task that runs the query.
  bool is_over = false;
};

/// Create it with make_shared: tasks that die with the loop may outlive its owner.
class Watches : public std::enable_shared_from_this<Watches> {
 public:
  Watches(Loop& loop, Node node, std::size_t watches_max, Metrics& metrics);

  const Options& options() const { return node_.options; }
  void reconfigure(Options options) { node_.options = std::move(options); }
  /// Whether the node is ready. A change wakes all subscribers.
  bool is_ready() const { return is_ready_; }

  /// Fails if there is no room for a new watch. The first query of a new watch counts as a request
  /// of the subscriber's client.
  api::GrpcResult<std::shared_ptr<Watch>> subscribe(Watch::Key key, api::Exchange& subscriber,
                                                    bool may_use_reserve);
  void unsubscribe(Watch& watch, api::Exchange& subscriber);
  /// Ends all queries. No new one begins afterwards.
  void stop();

 private:
  using Client = std::pair<std::string, std::string>;  ///< Token and address.

  /// `reserved_by`: the client whose share of the reserve the watch uses, if any.
  static Task<void> run(std::shared_ptr<Watches> self, std::shared_ptr<Watch> watch,
                        std::optional<api::Request> first, std::optional<Client> reserved_by);
  static Task<void> poll_readiness(std::shared_ptr<Watches> self);
  void update_readiness();
  void drop_unused();
  api::Request query_of(const Watch::Key& key, std::uint64_t index) const;
  bool may_serve_old_results() const;
  /// Sends `first` if it is set, and clears it. Otherwise sends the next request of `query`.
  Task<std::optional<api::QueryOutcome>> query_once(Watch* watch, api::BlockingQuery* query,
                                                    std::optional<api::Request>* first);
  Task<std::optional<api::Response>> ask(Watch* watch, api::Request request);
  /// Returns false if the response has no result.
  Task<bool> take_response(Watch* watch, const api::Response* response);

  Loop& loop_;
  Node node_;
  const std::size_t watches_max_;
  Gauge& count_;
  std::map<Watch::Key, std::shared_ptr<Watch>> watches_;
  std::size_t running_ = 0;  ///< With the watches that are over, but still wait for a response.
  std::multiset<Client> reserved_;  ///< One element for each running watch of the reserve.
  std::uint64_t changes_ = 0;
  Repeats logged_;
  bool is_ready_ = true;
  bool is_polling_ = false;
  bool is_stopped_ = false;
};

}  // namespace conclave::xds
