#pragma once

/// Which instances of a service get traffic, and at which address. DNS, `pick`, xDS and `why`
/// share these rules.

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "api/model/catalog.h"

namespace conclave::api {

/// The instance's port of that name, compared without case; "" = its default port. nullopt if it
/// has none.
std::optional<std::uint16_t> port_named(const NodeService& service, std::string_view name);

/// Where a client that is given IP addresses, as an xDS client is, reaches an instance.
struct InstanceEndpoint {
  std::string ip;  ///< In canonical form, without brackets.
  std::uint16_t port = 0;
  std::int64_t weight = 0;  ///< That of the instance's status; at least 1.

  friend bool operator==(const InstanceEndpoint&, const InstanceEndpoint&) = default;
};

/// Why an instance has no endpoint.
enum class NoTraffic : std::uint8_t { critical, zero_weight, no_port, no_ip_address };

std::expected<InstanceEndpoint, NoTraffic> endpoint_of(const ServiceEntry& entry,
                                                       std::string_view port_name = {});

/// Whether the instance is in the zone. Names are compared without case, and "" is no zone.
bool is_in_zone(const NodeService& service, std::string_view zone);

/// Whether a client's traffic stays in its zone, in which `healthy` of `registered` instances can
/// take it. That needs half of them, so that no instance gets more than twice its usual load.
constexpr bool zone_has_enough(std::size_t healthy, std::size_t registered) {
  return healthy > 0 && 2 * healthy >= registered;
}

}  // namespace conclave::api
