#pragma once

/// What clients of /v1/agent do to services without an agent, on the request path. As on an agent,
/// they need permissions only on the service, and an unknown ID is ErrorCode::not_found. Call these
/// on the context's loop.

#include <optional>
#include <string>
#include <vector>

#include "agent/rules/status.h"
#include "api/acl/ownership.h"
#include "api/model/agent_check.h"
#include "api/model/agent_service.h"
#include "api/model/agentless.h"
#include "daemon/core/command/command.h"
#include "daemon/core/request/context.h"
#include "daemon/core/request/requester.h"
#include "daemon/services/agentless/heartbeats.h"

namespace conclave::daemon::agentless {

/// The context and the client of one request. Both outlive the operation.
struct Access {
  AccessContext* context;
  const Requester* requester;
};

// --- confinement.cc

/// Confines the probes of a registration or transaction, unless the client may probe anywhere. A
/// definition that is stored already stays as it is. Denies a target that is plainly out of bounds.
Task<Result<void>> confine_probes(Access access, CommandBody* body);

// --- writes.cc

/// A server calls this at its start, so that the metric exists before it counts.
Counter& address_changes(Metrics& metrics);
/// False if the setting is off, or another node has the reserved name.
bool takes_registrations(AccessContext& context);
/// Returns a warning for the client, or "".
Task<Result<std::string>> register_service(Access access, api::ServiceDefinition service,
                                           bool replaces_checks);
Task<Result<void>> register_check(Access access, api::CheckDefinition check);
Task<Result<void>> remove_service(Access access, std::string id);
Task<Result<void>> remove_check(Access access, std::string id);
Task<Result<void>> set_maintenance(Access access, std::string service_id, bool enable,
                                   std::string reason, std::string output);
Task<Result<void>> send_heartbeat(Access access, Heartbeats* heartbeats, std::string check_id,
                                  agent::CheckResult result);

// --- reads.cc. Without a leader, these read this server's own state.

/// Reads this server's state without a permission check. nullopt if the node is not the cluster's.
std::optional<api::NodeService> stored_service(AccessContext& context, const std::string& id);
std::optional<api::HealthCheck> stored_check(AccessContext& context, const std::string& id);

bool may_write(Access access, const std::string& service);
/// Returns the ID that the client's instance or check has if it is a second replica.
std::string replica_id(Access access, const std::string& id);
/// Whether the catalog or its history has a second replica with this service's ID.
bool has_had_replicas(AccessContext& context, const api::NodeService& service);
/// Returns the service's instances that are listed under this one's ID with an address.
std::vector<api::NodeService> stored_replicas(AccessContext& context,
                                              const api::NodeService& service);
/// Returns what the client means by an ID: its own replica's, if it has or had one.
std::optional<api::NodeService> meant_service(Access access, const std::string& id);
std::optional<api::HealthCheck> meant_check(Access access, const std::string& id);
/// Denies a registration with this server's own agent that would hide another owner's IDs.
Result<void> check_local_claim(AccessContext& context, const api::Grant& grant,
                               const api::Claim& claim);

Task<Result<std::optional<api::AgentInstance>>> read_instance(Access access, std::string id);
Task<Result<std::vector<api::AgentInstance>>> read_instances(Access access, std::string name);
/// `identity` identifies what `render` does.
Task<Result<api::AgentListing>> list_services(Access access, std::string identity,
                                              api::AgentListing::Render<api::NodeService> render);
Task<Result<api::AgentListing>> list_checks(Access access, std::string identity,
                                            api::AgentListing::Render<api::HealthCheck> render);
/// Returns when the instance or the client's permissions have changed, or after `timeout`.
Task<Result<void>> await_change(Access access, api::NodeService known, Nanos timeout);

}  // namespace conclave::daemon::agentless
