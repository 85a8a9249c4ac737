#pragma once

/// What the catalog knows about one node: agents compare it with their own state, and alias checks
/// read it.

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "api/model/catalog.h"

namespace conclave::api {

/// When a failed node returns, the catalog still has the statuses from before its failure. So the
/// leader adds this critical check in the write that makes serfHealth pass. An agent removes
/// unknown checks as the last step of a full sync, when the statuses are current.
inline constexpr std::string_view unsynced_check_id = "_node_unsynced";

/// The header that keeps an agent's writes to the catalog in order: its node id, a space, and a
/// number, higher by one each time. A write that arrives late has no effect and is answered
/// `false`, with the number to go on from in the same header (daemon/core/replica/agent_order.h).
inline constexpr std::string_view agent_write_header = "x-conclave-agent-write";

struct CatalogImage {
  std::optional<Node> node;                     ///< None if the catalog does not know the node.
  std::map<std::string, NodeService> services;  ///< By service id.
  std::map<std::string, HealthCheck> checks;    ///< By check id.
};

}  // namespace conclave::api
