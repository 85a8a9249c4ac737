#pragma once

/// Reads of health. Names are compared without case. Lists may be of any size, so they are handed
/// out element by element, or collected; either way with their index.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/catalog.h"
#include "daemon/core/read/instance_filter.h"
#include "daemon/core/read/stored_row.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// An api::ServiceEntry as it is stored: an instance with the checks of its node, then its own.
struct StoredEntry {
  StoredRow<api::Node> node;
  StoredRow<api::NodeService> service;
  std::vector<StoredRow<api::HealthCheck>> checks;

  api::ServiceEntry read() const;
  void write_json(std::string& out) const;
};

/// The instances of a service in the order of list_instances(). `passing_only` keeps those of which
/// every check is passing.
std::uint64_t list_health(const ReadRows& rows, std::string_view service,
                          const InstanceFilter& filter, bool passing_only,
                          FunctionRef<void(StoredEntry&&)> take);

struct HealthListing {
  std::vector<api::ServiceEntry> entries;
  std::uint64_t index = 0;
};
HealthListing list_health(const ReadRows& rows, std::string_view service,
                          const InstanceFilter& filter, bool passing_only);

using TakeCheck = FunctionRef<void(StoredRow<api::HealthCheck>)>;
/// The checks bound to instances of a service; only node_meta of the filter counts.
std::uint64_t list_checks_of_service(const ReadRows& rows, std::string_view service,
                                     const InstanceFilter& filter, TakeCheck take);
/// All checks of a node, its services' included.
std::uint64_t list_checks_of_node(const ReadRows& rows, std::string_view node, TakeCheck take);
/// All checks in a status; "any" is every status.
std::uint64_t list_checks_in_state(const ReadRows& rows, std::string_view status,
                                   const InstanceFilter& filter, TakeCheck take);

}  // namespace conclave::daemon
