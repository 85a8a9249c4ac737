#pragma once

/// Reads of the catalog. Names are compared without case. Lists may be of any size, so they are
/// handed out element by element; who needs the whole can have them collected. Either way they come
/// with their index.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/catalog.h"
#include "api/query/filter.h"
#include "daemon/core/read/instance_filter.h"
#include "daemon/core/read/stored_row.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

struct NodeListing {
  std::vector<api::Node> nodes;  ///< By name.
  std::uint64_t index = 0;
};
NodeListing list_nodes(const ReadRows& rows, const InstanceFilter& filter);
std::uint64_t list_nodes(const ReadRows& rows, const InstanceFilter& filter,
                         FunctionRef<void(StoredRow<api::Node>)> take);

/// The tags of a service's instances, each once.
using TagsByName = std::map<std::string, std::vector<std::string>>;
void add_names(StoredRow<api::NodeService> instance, TagsByName& names);

struct ServiceNames {
  TagsByName tags;
  std::uint64_t index = 0;
};
/// The index also follows nodes if the filter or the expression asks about them.
ServiceNames list_services(const ReadRows& rows, const InstanceFilter& filter,
                           const api::Filter<api::ServiceNode>& expression = {});

struct ServiceListing {
  std::vector<api::ServiceNode> instances;  ///< By node name, then service id.
  std::uint64_t index = 0;
};
ServiceListing list_instances(const ReadRows& rows, std::string_view service,
                              const InstanceFilter& filter);
std::uint64_t list_instances(const ReadRows& rows, std::string_view service,
                             const InstanceFilter& filter,
                             FunctionRef<void(api::ServiceNode&&)> take);

struct NodeRead {
  std::optional<api::Node> node;
  std::vector<api::NodeService> services;  ///< By service id.
  std::uint64_t index = 0;
};
/// By name, else by id, else by a prefix of an id that fits one node only.
NodeRead read_node(const ReadRows& rows, std::string_view name_or_id);

/// Visits the wanted instances of a service in the order that all listings share: by node name,
/// then service id.
void visit_wanted_instances(
    const ReadRows& rows, std::string_view service, const InstanceFilter& filter,
    FunctionRef<void(const api::Node& node, const api::NodeService& instance)> visit);
/// The same, not decoded.
void visit_stored_instances(
    const ReadRows& rows, std::string_view service, const InstanceFilter& filter,
    FunctionRef<void(StoredRow<api::Node> node, StoredRow<api::NodeService> instance)> visit);

}  // namespace conclave::daemon
