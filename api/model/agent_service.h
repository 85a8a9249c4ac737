#pragma once

/// Definitions of services, and the objects that /v1/agent shows for them. The
/// same structs read request bodies, configuration files and the agent's own
/// files.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/agent_check.h"
#include "api/model/catalog.h"
#include "api/model/field.h"

namespace conclave::api {

/// Weights as given: a missing member is 0, which may be refused; a missing object is 1 and 1.
struct WeightsDefinition {
  std::int64_t passing = 0;
  std::int64_t warning = 0;

  friend bool operator==(const WeightsDefinition&, const WeightsDefinition&) = default;
  static constexpr auto fields() {
    return FieldTable{field(0, "Passing", &WeightsDefinition::passing),
                      field(0, "Warning", &WeightsDefinition::warning)};
  }
};

/// The body of /v1/agent/service/register, and `service` in configuration files.
struct ServiceDefinition {
  /// For the service mesh, which Conclave does not have.
  static constexpr std::array<std::string_view, 2> ignored = {"Connect", "Proxy"};
  std::string kind;
  std::string id;  ///< "" = the name; normalise() fills it.
  std::string name;
  std::vector<std::string> tags;
  std::string address;
  std::map<std::string, ServiceAddress> tagged_addresses;
  StringMap meta;
  std::int64_t port = 0;
  std::string socket_path;
  bool enable_tag_override = false;
  std::optional<WeightsDefinition> weights;
  std::optional<CheckDefinition> check;  ///< normalise() moves it to the front of `checks`.
  std::vector<CheckDefinition> checks;
  std::string token;
  std::optional<Locality> locality;
  std::vector<ServicePort> ports;

  friend bool operator==(const ServiceDefinition&, const ServiceDefinition&) = default;
  static constexpr auto fields() {
    using D = ServiceDefinition;
    constexpr Show omit = Show::omit_empty;
    return FieldTable{
        field(0, "Kind", &D::kind, omit),
        field(0, "ID", &D::id, omit),
        field(0, "Name", &D::name, omit),
        field(0, "Tags", &D::tags, omit),
        field(0, "Address", &D::address, omit),
        field(0, "TaggedAddresses", &D::tagged_addresses, omit, "tagged_addresses"),
        field(0, "Meta", &D::meta, omit),
        field(0, "Port", &D::port, omit),
        field(0, "Ports", &D::ports, omit),
        field(0, "SocketPath", &D::socket_path, omit, "socket_path"),
        field(0, "EnableTagOverride", &D::enable_tag_override, omit, "enable_tag_override"),
        field(0, "Weights", &D::weights, omit),
        field(0, "Check", &D::check, omit),
        field(0, "Checks", &D::checks, omit),
        field(0, "Token", &D::token, omit),
        field(0, "Locality", &D::locality, omit),
    };
  }
};

/// One value of /v1/agent/services, and with its hash the answer of /v1/agent/service/:id.
struct AgentService {
  std::string kind;
  std::string id;
  std::string service;
  std::vector<std::string> tags;
  StringMap meta;
  std::int64_t port = 0;
  std::string address;
  std::string socket_path;
  std::map<std::string, ServiceAddress> tagged_addresses;
  Weights weights;
  bool enable_tag_override = false;
  std::string content_hash;  ///< agent/rules/definitions.h; "" in lists.
  std::string datacenter;
  std::optional<Locality> locality;
  std::vector<ServicePort> ports;

  friend bool operator==(const AgentService&, const AgentService&) = default;
  static constexpr auto fields() {
    using S = AgentService;
    constexpr Show omit = Show::omit_empty;
    return FieldTable{
        field(0, "Kind", &S::kind, omit),
        field(0, "ID", &S::id),
        field(0, "Service", &S::service),
        field(0, "Tags", &S::tags),
        field(0, "Meta", &S::meta),
        field(0, "Port", &S::port),
        field(0, "Ports", &S::ports, omit),
        field(0, "Address", &S::address),
        field(0, "SocketPath", &S::socket_path, omit),
        field(0, "TaggedAddresses", &S::tagged_addresses, omit),
        field(0, "Weights", &S::weights),
        field(0, "EnableTagOverride", &S::enable_tag_override),
        field(0, "ContentHash", &S::content_hash, omit),
        field(0, "Datacenter", &S::datacenter),
        field(0, "Locality", &S::locality, omit),
    };
  }
};

/// The answer of /v1/agent/health/service/id/:id, and one element of the answer of /name/:name.
/// Without such a service both are null.
struct AgentServiceHealth {
  std::string aggregated_status;
  std::optional<AgentService> service;
  std::optional<std::vector<HealthCheck>> checks;

  static constexpr auto fields() {
    using H = AgentServiceHealth;
    return FieldTable{field(0, "AggregatedStatus", &H::aggregated_status),
                      field(0, "Service", &H::service), field(0, "Checks", &H::checks)};
  }
};

}  // namespace conclave::api
