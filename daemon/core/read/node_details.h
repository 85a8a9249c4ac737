#pragma once

/// Nodes with their services and checks, for dashboards and inventory tools.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/catalog.h"
#include "api/model/field.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

struct NodeDetails {
  std::string id;
  std::string node;
  std::string address;
  api::StringMap tagged_addresses;
  api::StringMap meta;
  std::vector<api::NodeService> services;  ///< Sorted by service id.
  std::vector<api::HealthCheck> checks;    ///< Sorted by check id; the services' checks included.

  static constexpr auto fields() {
    using api::field;
    using N = NodeDetails;
    return api::FieldTable{
        field(0, "ID", &N::id),
        field(0, "Node", &N::node),
        field(0, "Address", &N::address),
        field(0, "TaggedAddresses", &N::tagged_addresses, api::Show::null_if_empty),
        field(0, "Meta", &N::meta, api::Show::null_if_empty),
        field(0, "Services", &N::services),
        field(0, "Checks", &N::checks)};
  }
};

/// Visits all nodes, sorted by name, with one node in memory at a time. Returns the index.
std::uint64_t list_node_details(const ReadRows& rows, FunctionRef<void(const NodeDetails&)> take);

struct NodeDetailsRead {
  std::optional<NodeDetails> node;
  std::uint64_t index = 0;
};
NodeDetailsRead read_node_details(const ReadRows& rows, std::string_view name);

}  // namespace conclave::daemon
