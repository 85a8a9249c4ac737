#pragma once

/// The watches of one stream, and the catalog that they show it. An assignment is encoded once for
/// all streams with the same token and zone. Loop thread only.

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/xds/watch.h"
#include "api/http/exchange.h"
#include "api/xds/stream.h"
#include "base/run/sharing/client_connection.h"

namespace conclave::xds {

class Subscriptions final : public api::xds::Catalog {
 public:
  /// `exchange` outlives this object, and is woken by every change. An empty `token` stands for the
  /// default token.
  Subscriptions(std::shared_ptr<Watches> watches, api::Exchange& exchange, std::string token,
                std::string zone);
  ~Subscriptions() override;  // NOLINT(bugprone-exception-escape): cancelling cannot fail
  Subscriptions(const Subscriptions&) = delete;
  Subscriptions& operator=(const Subscriptions&) = delete;

  /// Replaces what is watched. It fails if the loop has too many watches.
  api::GrpcResult<void> follow(const std::set<std::string>& names, bool lists_services);
  /// Set if the API has refused the token.
  std::optional<api::GrpcStatus> refusal() const;

  const api::xds::Assignment* assignment(const std::string& name) override;
  api::xds::ServiceNames services() override;

 private:
  /// One watch for each of a name's api::xds::selectors_of().
  using WatchList = std::vector<std::shared_ptr<Watch>>;

  api::GrpcResult<void> add(WatchList& list, std::string service);
  void release(WatchList& list);

  const std::shared_ptr<Watches> watches_;
  api::Exchange& exchange_;
  const std::string token_;
  const std::string zone_;
  std::map<std::string, WatchList> names_;
  WatchList services_;  ///< At most one.
  HeldMemory held_;
};

}  // namespace conclave::xds
