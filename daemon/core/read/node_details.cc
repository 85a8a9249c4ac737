#include "daemon/core/read/node_details.h"

#include <algorithm>

#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/meta.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/services.h"
#include "daemon/core/tables/topic_index.h"

namespace conclave::daemon {
namespace {

NodeDetails details_of(const ReadRows& rows, const api::Node& node) {
  NodeDetails details{.id = node.id,
                      .node = node.node,
                      .address = node.address,
                      .tagged_addresses = node.tagged_addresses,
                      .meta = node.meta,
                      .services = {},
                      .checks = {}};
  visit_node_services(rows, node.node, [&](const api::NodeService& service) {
    details.services.push_back(service);
    return true;
  });
  visit_node_checks(rows, node.node, [&](const api::HealthCheck& check) {
    details.checks.push_back(check);
    return true;
  });
  return details;
}

}  // namespace

std::uint64_t list_node_details(const ReadRows& rows, FunctionRef<void(const NodeDetails&)> take) {
  visit_nodes(rows, [&](const api::Node& node) {
    take(details_of(rows, node));
    return true;
  });
  const Meta meta = read_meta(rows);
  return not_zero(std::max({meta.nodes_index, meta.services_index, meta.checks_index}));
}

NodeDetailsRead read_node_details(const ReadRows& rows, std::string_view name) {
  NodeDetailsRead read{.node = std::nullopt, .index = node_index(rows, name)};
  if (const auto node = find_node(rows, name)) read.node = details_of(rows, *node);
  return read;
}

}  // namespace conclave::daemon
