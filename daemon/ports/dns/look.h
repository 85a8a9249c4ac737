#pragma once

/// Looks up a subject of DNS (agent/dns/directory.h) in what somebody may see of a server's state.

#include <string>
#include <string_view>

#include "agent/dns/directory.h"
#include "api/model/catalog.h"
#include "base/core/rng.h"
#include "daemon/core/request/authorization/permitted_rows.h"

namespace conclave::daemon {

struct Viewer {
  std::string agent_node;          ///< The node that "_agent" stands for in prepared queries.
  bool has_wan_addresses = false;  ///< The rows have been translated.
  /// Not "": the finding of a prepared query that has to fail over is of this datacenter.
  std::string datacenter = {};
};

dns::Finding look_up(const PermittedRows& rows, const dns::Subject& subject, const Viewer& viewer,
                     Rng& rng);

/// `entries`: what a prepared query has found in another datacenter.
dns::ServiceFinding finding_of(const std::vector<api::ServiceEntry>& entries,
                               bool has_wan_addresses);

}  // namespace conclave::daemon
