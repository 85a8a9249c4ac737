#pragma once

/// Turns definitions as people write them into what the agent works with: alternative spellings,
/// defaults, names for the checks of a service, and the rows that the catalog gets.

#include <string>
#include <string_view>

#include "api/model/agent_check.h"
#include "api/model/agent_service.h"
#include "api/model/catalog.h"

namespace conclave::agent {

/// How a check is run. `none`: a maintenance check, which is not run.
enum class CheckType { none, script, http, tcp, ttl, alias, udp, grpc, h2ping, docker, os_service };

/// Determined by which members are set.
CheckType check_type(const api::CheckDefinition& check);
/// The `Type` member of a HealthCheck: "script", "http", ...; "maintenance" for `none`.
std::string_view check_type_text(CheckType type);

/// True if no member is set. Consul ignores such a check of a service, and so do we.
bool is_empty(const api::CheckDefinition& check);

/// Merges CheckID into ID and ScriptArgs into Args; if both are set, ID and ScriptArgs are used.
/// The ID defaults to the name. Raises Interval to at least one second, and
/// DeregisterCriticalServiceAfter to at least one minute.
void normalise(api::CheckDefinition& check);

/// The ID defaults to the name, and Port to the default of Ports.
/// Check becomes the first of Checks, and empty checks are dropped.
/// The others are normalised and bound to the service; their ID defaults to `service:<id>`, or to
/// `service:<id>:<n>` if there are several, and their name to `Service '<name>' check`.
void normalise(api::ServiceDefinition& service);

/// The catalog's row for a service. Weights default to 1. An IP address is also entered as tagged
/// address `lan_ipv4` and `wan_ipv4` (or `_ipv6`).
api::NodeService catalog_service(const api::ServiceDefinition& service);

/// The catalog's row for a check on `node`, critical unless the definition has another status.
/// `service` is nullptr for a check of the node.
api::HealthCheck catalog_check(const api::CheckDefinition& check, std::string_view node,
                               const api::NodeService* service);

/// The element of /v1/agent/services for a catalog row, without ContentHash.
api::AgentService agent_service(const api::NodeService& service, std::string_view datacenter);

/// The ContentHash of a service, on which /v1/agent/service/:id blocks: at most 16 hex digits over
/// everything that the response shows, except the hash itself, datacenter and locality. It equals
/// Consul's for the same definition, so that a tool that remembers one sees no change: Consul
/// hashes its Go struct with 64-bit FNV-1, and combines the hashes of the members in any order.
std::string content_hash(const api::AgentService& service);

}  // namespace conclave::agent
