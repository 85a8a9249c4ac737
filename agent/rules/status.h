#pragma once

/// The status of a check, and the status that several checks add up to.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/catalog.h"
#include "api/model/health/maintenance.h"

namespace conclave::agent {

/// From best to worst.
enum class CheckStatus { passing, warning, critical };

/// How a result came about. The cluster's leader doubts only silence.
enum class Contact {
  direct,        ///< The target has answered, if only by refusing the connection.
  silence,       ///< A timeout, no route or a failed lookup: the fault may be the checker's.
  other_server,  ///< Another server has repeated the probe.
};

/// The result of running a check once.
struct CheckResult {
  CheckStatus status = CheckStatus::critical;
  std::string output;
  Contact contact = Contact::direct;

  friend bool operator==(const CheckResult&, const CheckResult&) = default;
};

std::string_view status_text(CheckStatus status);
/// Accepts exactly "passing", "warning" and "critical".
std::optional<CheckStatus> parse_status(std::string_view text);

using api::node_maintenance_id;
using api::service_maintenance_prefix;
inline constexpr std::string_view serf_health_id = "serfHealth";
/// The service that stands for a server. The leader registers it, never an agent.
inline constexpr std::string_view consul_service_id = "consul";

/// The worst status of the checks; "maintenance" is worse than critical. "passing" without checks.
std::string_view aggregated_status(const std::vector<api::HealthCheck>& checks);

/// The HTTP status with which /v1/agent/health/service reports it: 200 for passing, 429 for
/// warning, 503 for anything else.
int health_http_status(std::string_view aggregated);

/// The result of an alias check. `checks` are those of the aliased node and, if there is one, of
/// the aliased service. The output names the first of the worst.
CheckResult alias_result(const std::vector<api::HealthCheck>& checks);
/// The result of an alias check for a service that the node does not have.
CheckResult alias_missing(const std::string& service_id, const std::string& node);

}  // namespace conclave::agent
