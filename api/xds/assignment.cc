#include "api/xds/assignment.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/core/hash.h"
#include "base/core/text.h"

namespace conclave::api::xds {
namespace {

struct MergedInstances {
  double weight = 0;  ///< The catalog allows weights whose sum fits no integer.
  bool is_in_zone = false;
};

bool is_selected(const NodeService& service, const Selector& selector) {
  const auto is_tag = [&](const std::string& tag) {
    return equal_ignoring_case(tag, selector.tag);
  };
  return (selector.tag.empty() || std::ranges::any_of(service.tags, is_tag)) &&
         port_named(service, selector.port_name);
}

}  // namespace

std::vector<Selector> selectors_of(std::string_view name) {
  if (name.empty()) return {};
  std::vector<Selector> selectors = {{.service = std::string(name)}};
  std::string port_name;
  if (const std::size_t colon = name.rfind(':');
      colon != name.npos && colon > 0 && colon + 1 < name.size()) {
    port_name = name.substr(colon + 1);
    name = name.substr(0, colon);
    selectors.push_back({.service = std::string(name), .port_name = port_name});
  }
  std::vector<std::size_t> dots;
  for (std::size_t at = 1; at + 1 < name.size(); ++at) {
    if (name[at] == '.') dots.push_back(at);
  }
  for (const std::size_t dot : std::span(dots).last(std::min(dots.size(), tag_splits_max))) {
    selectors.push_back(
        {std::string(name.substr(dot + 1)), std::string(name.substr(0, dot)), port_name});
  }
  return selectors;
}

ServiceEntry routing_part(ServiceEntry entry) {
  ServiceEntry part;
  part.node.address = std::move(entry.node.address);
  part.service.tags = std::move(entry.service.tags);
  part.service.address = std::move(entry.service.address);
  part.service.port = entry.service.port;
  part.service.ports = std::move(entry.service.ports);
  part.service.weights = entry.service.weights;
  part.service.locality = std::move(entry.service.locality);
  std::set<std::string> statuses;
  for (const HealthCheck& check : entry.checks) {
    if (check.status != "passing") statuses.insert(check.status);
  }
  for (const std::string& status : statuses) part.checks.emplace_back().status = status;
  return part;
}

bool is_same_entry(const ServiceEntry& a, const ServiceEntry& b) {
  return a.node == b.node && a.service == b.service && a.checks == b.checks;
}

std::vector<EndpointGroup> group_endpoints(std::span<const ServiceEntry> instances,
                                           const Selector& selector, std::string_view zone) {
  std::map<std::pair<std::string, std::uint16_t>, MergedInstances> by_address;
  double weight_sum = 0;
  std::size_t registered_in_zone = 0;
  std::size_t healthy_in_zone = 0;
  for (const ServiceEntry& instance : instances) {
    if (!is_selected(instance.service, selector)) continue;
    const bool is_near = is_in_zone(instance.service, zone);
    if (is_near) ++registered_in_zone;
    const auto endpoint = endpoint_of(instance, selector.port_name);
    if (!endpoint) continue;
    if (is_near) ++healthy_in_zone;
    MergedInstances& merged = by_address[{endpoint->ip, endpoint->port}];
    merged.weight += static_cast<double>(endpoint->weight);
    merged.is_in_zone = merged.is_in_zone || is_near;
    weight_sum += static_cast<double>(endpoint->weight);
  }
  const double divisor = std::max(1.0, weight_sum / weight_sum_max);
  const bool prefers_zone = zone_has_enough(healthy_in_zone, registered_in_zone);
  std::map<std::pair<bool, std::int64_t>, std::vector<InstanceEndpoint>> by_rank;
  for (const auto& [address, merged] : by_address) {
    const auto weight = static_cast<std::int64_t>(std::max(1.0, merged.weight / divisor));
    const bool is_fallback = prefers_zone && !merged.is_in_zone;
    by_rank[{is_fallback, weight}].push_back({address.first, address.second, weight});
  }
  std::vector<EndpointGroup> groups;
  groups.reserve(by_rank.size());
  for (auto& [rank, endpoints] : by_rank) {
    const bool is_fallback = rank.first;
    groups.push_back({.priority = is_fallback ? 1U : 0U,
                      .zone = std::string(prefers_zone && !is_fallback ? zone : ""),
                      .endpoints = std::move(endpoints)});
  }
  return groups;
}

Assignment make_assignment(std::string_view name, std::span<const EndpointGroup> groups) {
  std::string resource = encode_assignment(name, groups);
  const std::uint64_t version = std::max<std::uint64_t>(hash64(resource), 1);
  return {.resource = std::move(resource), .version = version, .has_endpoints = !groups.empty()};
}

}  // namespace conclave::api::xds
