#pragma once

/// Blocking queries that the xDS streams of one loop share: one for each service and token, and one
/// for each token's list of services. A query runs while a stream subscribes to it. Loop thread
/// only.
///
/// The last quarter of the watches is a reserve, of which one client gets at most half. So neither
/// a stream with thousands of names nor a client with thousands of streams locks the others out.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/xds/http_api.h"
#include "api/http/exchange.h"
#include "api/model/catalog.h"
#include "api/xds/stream.h"
#include "base/net/repeats.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/sleep.h"

namespace conclave::xds {

struct Watch {
  struct Key {
    std::string token;
    std::string service;  ///< "" = the list of services.

    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Encoded {
    api::xds::Assignment assignment;
    std::uint64_t changed_at = 0;  ///< The latest of the watches that it was made from.
  };

  Watch(Loop& loop, Key what) : key(std::move(what)), timer(loop.executor()) {}

  const Key key;
  bool is_current = false;  ///< The last query has succeeded.
  std::optional<api::GrpcStatus> refusal;
  /// When the result last changed, by a counter that all watches of the loop share.
  std::uint64_t changed_at = 0;
  std::vector<api::ServiceEntry> instances;  ///< Their api::xds::routing_part().
  api::xds::ServiceNames services;
  /// By zone: the assignments of the resource that has the name of this watch's service.
  std::map<std::string, Encoded> encoded;

  std::multiset<api::Exchange*> subscribers;  ///< Each is woken when anything above changes.
  std::unique_ptr<api::Parked> parked;
  Timer timer;  ///< Cancelling it wakes the task that runs the query.
  bool is_over = false;
};

/// Create it with make_shared: tasks that die with the loop may outlive its owner.
class Watches : public std::enable_shared_from_this<Watches> {
 public:
  /// `http` must exist until stop().
  Watches(Loop& loop, HttpApi& http, std::size_t watches_max, Metrics& metrics);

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
                        api::Request request, std::optional<Client> reserved_by);
  Task<api::Response> ask(Watch* watch, api::Request request);
  /// Returns false if the response has no result.
  Task<bool> take_response(Watch* watch, const api::Response* response);

  Loop& loop_;
  HttpApi& http_;
  const std::size_t watches_max_;
  Gauge& count_;
  std::map<Watch::Key, std::shared_ptr<Watch>> watches_;
  std::size_t running_ = 0;  ///< With the watches that are over, but still wait for a response.
  std::multiset<Client> reserved_;  ///< One element for each running watch of the reserve.
  std::uint64_t changes_ = 0;
  Repeats logged_;
  bool is_stopped_ = false;
};

}  // namespace conclave::xds
