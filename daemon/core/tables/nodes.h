#pragma once

/// The node table, by name without case, and its index by node id.

#include <optional>
#include <string>
#include <string_view>

#include "api/model/catalog.h"
#include "api/model/field.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// What the index by id holds: the node's name.
struct NodeRef {
  std::string node;
  std::uint64_t written_at = 0;  ///< Its revision, since catalog_versions_level.
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Node", &NodeRef::node),
                           api::field(2, "WrittenAt", &NodeRef::written_at)};
  }
};

std::string node_key(std::string_view name);
std::string node_id_key(std::string_view id);

std::optional<api::Node> find_node(const ReadRows& rows, std::string_view name);
std::optional<api::Node> find_node_by_id(const ReadRows& rows, std::string_view id);
/// The node whose id begins with `prefix`, if there is exactly one.
std::optional<api::Node> find_node_by_id_prefix(const ReadRows& rows, std::string_view prefix);
/// All nodes, by lower-case name.
void visit_nodes(const ReadRows& rows, FunctionRef<bool(const api::Node&)> visit);

/// The row key of the node that a node, service or check is of: their keys begin with its name.
std::string node_key_of(std::string_view object_key);
/// The name of that node. If it is gone, as much of it as the key has: small letters.
std::string node_name_of(const ReadRows& rows, std::string_view object_key);

}  // namespace conclave::daemon
