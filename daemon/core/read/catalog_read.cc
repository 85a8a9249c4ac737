#include "daemon/core/read/catalog_read.h"

#include <algorithm>
#include <utility>

#include "base/core/assert.h"
#include "base/core/text.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/meta.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/services.h"
#include "daemon/core/tables/topic_index.h"

namespace conclave::daemon {

namespace {

/// The node of an instance, or nullptr: who reads may see the instance and not its node. Instances
/// come sorted by node, so the last one is mostly it.
class NodeOfInstance {
 public:
  explicit NodeOfInstance(const ReadRows& rows) : rows_(rows) {}

  const api::Node* find(std::string_view name) {
    if (name_ != name) {
      name_ = name;
      node_ = find_node(rows_, name);
    }
    return node_.has_value() ? &*node_ : nullptr;
  }

 private:
  const ReadRows& rows_;
  std::string name_;
  std::optional<api::Node> node_;
};

api::ServiceNode flatten(const api::Node& node, const api::NodeService& service) {
  return {.id = node.id,
          .node = node.node,
          .address = node.address,
          .datacenter = node.datacenter,
          .tagged_addresses = node.tagged_addresses,
          .node_meta = node.meta,
          .service_kind = service.kind,
          .service_id = service.id,
          .service_name = service.service,
          .service_tags = service.tags,
          .service_address = service.address,
          .service_tagged_addresses = service.tagged_addresses,
          .service_weights = service.weights,
          .service_meta = service.meta,
          .service_port = service.port,
          .service_ports = service.ports,
          .service_socket_path = service.socket_path,
          .service_enable_tag_override = service.enable_tag_override,
          .service_locality = service.locality,
          .create_index = service.create_index,
          .modify_index = service.modify_index};
}

}  // namespace

std::uint64_t list_nodes(const ReadRows& rows, const InstanceFilter& filter,
                         FunctionRef<void(StoredRow<api::Node>)> take) {
  rows.scan_prefix(table_key(Table::nodes), [&](std::string_view, std::string_view row) {
    const StoredRow<api::Node> node(row);
    if (filter.node_meta.empty() || filter.wants_node(node.read())) take(node);
    return true;
  });
  return not_zero(read_meta(rows).nodes_index);
}

NodeListing list_nodes(const ReadRows& rows, const InstanceFilter& filter) {
  NodeListing listing;
  listing.index = list_nodes(
      rows, filter, [&](StoredRow<api::Node> node) { listing.nodes.push_back(node.read()); });
  return listing;
}

void add_names(StoredRow<api::NodeService> instance, TagsByName& names) {
  std::vector<std::string>& tags = names[std::string(instance.text<&api::NodeService::service>())];
  instance.visit_texts<&api::NodeService::tags>([&](std::string_view tag) {
    if (std::ranges::find(tags, tag) == tags.end()) tags.emplace_back(tag);
  });
}

ServiceNames list_services(const ReadRows& rows, const InstanceFilter& filter,
                           const api::Filter<api::ServiceNode>& expression) {
  const bool asks_nodes = !filter.node_meta.empty() || !expression.accepts_all();
  const Meta meta = read_meta(rows);
  ServiceNames names;
  names.index =
      not_zero(asks_nodes ? std::max(meta.services_index, meta.nodes_index) : meta.services_index);
  NodeOfInstance nodes(rows);
  visit_all_instances(rows, [&](const ServiceRef& at) {
    const api::Node* node = asks_nodes ? nodes.find(at.node) : nullptr;
    if (asks_nodes && (node == nullptr || !filter.wants_node(*node))) return true;
    const auto row = rows.get(service_key(at.node, at.id));
    CONCLAVE_ASSERT(row.has_value());
    const StoredRow<api::NodeService> service(*row);
    if (!expression.accepts_all() && !expression.accepts(flatten(*node, service.read()))) {
      return true;
    }
    add_names(service, names.tags);
    return true;
  });
  return names;
}

void visit_stored_instances(
    const ReadRows& rows, std::string_view service, const InstanceFilter& filter,
    FunctionRef<void(StoredRow<api::Node> node, StoredRow<api::NodeService> instance)> visit) {
  visit_instances(rows, service, [&](const ServiceRef& at) {
    const auto row = rows.get(service_key(at.node, at.id));
    CONCLAVE_ASSERT(row.has_value());
    const StoredRow<api::NodeService> instance(*row);
    if (!filter.tags.empty() && !filter.wants_service(instance.read())) return true;
    // Who reads may see the instance and not its node.
    const auto node_row = rows.get(node_key(at.node));
    if (!node_row) return true;
    const StoredRow<api::Node> node(*node_row);
    if (filter.node_meta.empty() || filter.wants_node(node.read())) visit(node, instance);
    return true;
  });
}

void visit_wanted_instances(
    const ReadRows& rows, std::string_view service, const InstanceFilter& filter,
    FunctionRef<void(const api::Node& node, const api::NodeService& instance)> visit) {
  // Instances of one node follow one another.
  std::optional<StoredRow<api::Node>> last;
  api::Node node;
  visit_stored_instances(rows, service, filter,
                         [&](StoredRow<api::Node> on, StoredRow<api::NodeService> instance) {
                           if (last != on) node = on.read();
                           last = on;
                           visit(node, instance.read());
                         });
}

std::uint64_t list_instances(const ReadRows& rows, std::string_view service,
                             const InstanceFilter& filter,
                             FunctionRef<void(api::ServiceNode&&)> take) {
  visit_wanted_instances(rows, service, filter,
                         [&](const api::Node& node, const api::NodeService& instance) {
                           take(flatten(node, instance));
                         });
  return service_index(rows, service);
}

ServiceListing list_instances(const ReadRows& rows, std::string_view service,
                              const InstanceFilter& filter) {
  ServiceListing listing;
  listing.index = list_instances(rows, service, filter, [&](api::ServiceNode&& instance) {
    listing.instances.push_back(std::move(instance));
  });
  return listing;
}

NodeRead read_node(const ReadRows& rows, std::string_view name_or_id) {
  NodeRead read;
  read.node = find_node(rows, name_or_id);
  if (!read.node.has_value()) read.node = find_node_by_id(rows, name_or_id);
  if (!read.node.has_value()) read.node = find_node_by_id_prefix(rows, name_or_id);
  read.index = node_index(rows, read.node.has_value() ? read.node->node : name_or_id);
  if (!read.node.has_value()) return read;
  visit_node_services(rows, read.node->node, [&](const api::NodeService& service) {
    read.services.push_back(service);
    return true;
  });
  return read;
}

}  // namespace conclave::daemon
