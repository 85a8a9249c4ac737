#include "api/query/routing.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/core/text.h"

namespace conclave::api {
namespace {

std::optional<std::string> canonical_ip(std::string_view address) {
  if (address.starts_with('[') && address.ends_with(']')) {
    address = address.substr(1, address.size() - 2);
  }
  if (address.contains('\0')) return std::nullopt;
  const int family = address.contains(':') ? AF_INET6 : AF_INET;
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (::inet_pton(family, std::string(address).c_str(), &bytes) != 1) return std::nullopt;
  // gRPC treats ::ffff:10.0.0.1 and 10.0.0.1 as one address, and rejects duplicates.
  const bool is_mapped = family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&bytes);
  return ::inet_ntop(is_mapped ? AF_INET : family, &bytes.s6_addr[is_mapped ? 12 : 0], text.data(),
                     text.size());
}

}  // namespace

std::optional<std::uint16_t> port_named(const NodeService& service, std::string_view name) {
  std::int64_t port = service.port;
  if (!name.empty()) {
    const auto found = std::ranges::find_if(
        service.ports, [&](const ServicePort& one) { return equal_ignoring_case(one.name, name); });
    port = found == service.ports.end() ? 0 : found->port;
  }
  if (port == 0 || !std::in_range<std::uint16_t>(port)) return std::nullopt;
  return static_cast<std::uint16_t>(port);
}

std::expected<InstanceEndpoint, NoTraffic> endpoint_of(const ServiceEntry& entry,
                                                       std::string_view port_name) {
  const auto has_status = [&](std::string_view status) {
    return std::ranges::find(entry.checks, status, &HealthCheck::status) != entry.checks.end();
  };
  if (has_status("critical")) return std::unexpected(NoTraffic::critical);
  const NodeService& service = entry.service;
  const std::int64_t weight =
      has_status("warning") ? service.weights.warning : service.weights.passing;
  if (weight <= 0) return std::unexpected(NoTraffic::zero_weight);
  const std::optional<std::uint16_t> port = port_named(service, port_name);
  if (!port) return std::unexpected(NoTraffic::no_port);
  std::optional<std::string> ip =
      canonical_ip(service.address.empty() ? entry.node.address : service.address);
  if (!ip) return std::unexpected(NoTraffic::no_ip_address);
  return InstanceEndpoint{.ip = std::move(*ip), .port = *port, .weight = weight};
}

bool is_in_zone(const NodeService& service, std::string_view zone) {
  return !zone.empty() && service.locality && equal_ignoring_case(service.locality->zone, zone);
}

}  // namespace conclave::api
