#pragma once

/// What the parts of Federation share. Main thread.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/jobs/runner.h"
#include "base/net/tls/node_tls.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/seal.h"
#include "daemon/cluster/federation/messages.h"
#include "daemon/cluster/members/server_lookup.h"
#include "daemon/core/replica/replica.h"
#include "daemon/core/store/store.h"

namespace conclave::daemon {

struct FederationOptions {
  std::string datacenter;
  std::string primary;            ///< primary_datacenter; "" = this one.
  std::string domain = "consul";  ///< Of the names in certificates.
  api::WanServer server;          ///< This one.
  std::vector<std::string> join;  ///< "host:port", from retry_join_wan and start_join_wan.
  ServerLookup look_up;           ///< Adds to `join`.
  Nanos retry_interval{std::chrono::seconds(30)};
  std::int64_t retry_max = 0;  ///< 0 = unlimited.
};

struct ClusterIdentity {
  std::string id;  ///< "" = this server is not in a cluster yet.
  std::uint64_t epoch = 0;
};

/// All references outlive this object.
struct FederationParts {
  JobRunner& jobs;
  Replica& replica;
  Reader& reader;
  std::shared_ptr<Seal> seal;
  NodeTls tls;
  FederationOptions options;
  std::function<ClusterIdentity()> cluster;
  std::function<bool()> has_acl;
  /// HistoryGuard::holds_back(): a call would make other datacenters follow this server.
  std::function<bool()> holds_back = [] { return false; };
  std::function<std::string()> replication_token = [] { return std::string(); };
  api::Federation stored = {};  ///< As applied on this server.
  Loop& main = jobs.loop();
  const Clock& clock = jobs.clock();
  Metrics& metrics = jobs.metrics();

  const std::string& primary() const {
    if (!stored.primary.empty()) return stored.primary;
    return options.primary.empty() ? options.datacenter : options.primary;
  }
  bool is_secondary() const { return primary() != options.datacenter && has_acl(); }
};

}  // namespace conclave::daemon
