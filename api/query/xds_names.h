#pragma once

/// The short names of xDS. The service with the longest name gets such a name, so registrations are
/// authorized by the same readings. Pure.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/catalog.h"

namespace conclave::api::xds {

/// One way to read a resource's name.
struct Selector {
  std::string service;
  std::string tag = {};         ///< "" = any.
  std::string port_name = {};   ///< "" = the default port.
  std::string zone = {};        ///< "" = the client's.
  std::string datacenter = {};  ///< "" = this one.

  friend bool operator==(const Selector&, const Selector&) = default;
};

/// A name with more dots is split only at its last ones, because each reading costs a query.
inline constexpr std::size_t tag_splits_max = 3;

/// The readings of a short name, `[tag.]service[:port]`, with the longest service first.
std::vector<Selector> selectors_of(std::string_view name);

/// Whether a new service would get a short name of `instance`. `reading` is the reading of the new
/// service's name that leads to the instance's service.
bool is_shadowed(const NodeService& instance, const Selector& reading);

}  // namespace conclave::api::xds
