#include "daemon/services/agentless/maintenance.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <variant>

#include "agent/rules/definitions.h"
#include "agent/rules/maintenance.h"
#include "api/model/health/maintenance.h"
#include "base/core/printable.h"
#include "base/run/sleep.h"
#include "daemon/core/request/authorization/permissions.h"
#include "daemon/core/request/path.h"
#include "daemon/core/request/write.h"
#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/services.h"

namespace conclave::daemon::agentless {
namespace {

/// How long to wait for an agent to apply maintenance. The agent receives the request when it
/// renews its lease, so this covers two renewals.
constexpr Nanos agent_follows_within = std::chrono::seconds(8);
constexpr Nanos agent_follows_poll = std::chrono::milliseconds(50);

std::optional<api::HealthCheck> check_on(Access access, std::string_view node,
                                         std::string_view id) {
  return find_check(whole_state(*access.context).rows(), node, id);
}

std::optional<api::HealthCheck> current_maintenance(Access access,
                                                    const MaintenanceChange& change) {
  auto check = check_on(access, change.node, api::maintenance_id(change.service_id));
  if (check && !api::is_maintenance_check(*check)) check.reset();
  return check;
}

Task<Result<void>> require_valid_token(Access access) {
  co_return co_await authorize(access.context, access.requester, [&]() -> Result<void> {
    if (!access.context->settings->acl.enabled) return {};
    CONCLAVE_TRY(grant_now(*access.context, *access.requester));
    return {};
  });
}

/// Authorizes the change, and replaces its node and service ID with the catalog's spelling.
Task<Result<void>> resolve_target(Access access, MaintenanceChange* change) {
  CONCLAVE_CO_TRY(co_await catch_up(access.context, access.requester));
  const auto node = find_node(whole_state(*access.context).rows(), change->node);
  if (!change->service_id.empty()) {
    const auto service =
        find_service(whole_state(*access.context).rows(), change->node, change->service_id);
    if (!node || !service) {
      CONCLAVE_CO_TRY(co_await require_valid_token(access));
      co_return fail(ErrorCode::not_found,
                     fmt::format("Unknown service ID {} on node {}", in_quotes(change->service_id),
                                 in_quotes(change->node)));
    }
    change->node = node->node;
    change->service_id = service->id;
    co_return co_await authorize_write(access.context, access.requester, api::Resource::service,
                                       service->service);
  }
  if (node) change->node = node->node;
  CONCLAVE_CO_TRY(co_await authorize_write(access.context, access.requester, api::Resource::node,
                                           change->node));
  if (!node) co_return fail(ErrorCode::not_found, "Unknown node " + in_quotes(change->node));
  if (node->id == api::agentless_node_id)
    co_return refuse("The node \"agentless\" has the instances of many hosts: name one service ID");
  co_return Result<void>();
}

CommandBody start_of_maintenance(const MaintenanceChange& change, bool has_agent) {
  api::HealthCheck check = agent::catalog_check(
      agent::maintenance_check(change.service_id, change.reason, change.output), change.node,
      nullptr);
  check.service_id = change.service_id;
  if (has_agent) check.type = api::start_request_type;
  return Register{
      .node = {.node = change.node}, .skip_node_update = true, .checks = {std::move(check)}};
}

CommandBody end_of_maintenance(const api::HealthCheck& known, bool has_agent) {
  if (!has_agent) return Deregister{.node = known.node, .check_id = known.check_id};
  Txn txn;
  txn.catalog_ops = {{.verb = CatalogVerb::set, .at = 0, .check = api::end_request_for(known)},
                     {.verb = CatalogVerb::remove, .at = 1, .check = known}};
  return txn;
}

/// Waits briefly for the agent to carry out the maintenance request `id`. Returns whether it did.
Task<bool> await_agent(Access access, std::string node, std::string id) {
  bool has_followed = false;
  co_await poll_until(access.context->loop, {agent_follows_poll, agent_follows_within}, [&] {
    const auto check = check_on(access, node, id);
    has_followed = !check || (!api::is_start_request(*check) && !api::is_end_request(*check));
    const auto liveness = check_on(access, node, agent::serf_health_id);
    return has_followed || !liveness || liveness->status == "critical" ||
           !access.requester->cancellation.check(access.context->clock.boot_now());
  });
  co_return has_followed;
}

Task<Result<std::string>> confirm_change(Access access, MaintenanceChange change,
                                         std::string request_id) {
  CONCLAVE_CO_TRY(co_await catch_up(access.context, access.requester));
  const bool has_followed = co_await await_agent(access, change.node, std::move(request_id));
  const auto found = current_maintenance(access, change);
  const std::string node = printable(change.node);
  if (!check_on(access, change.node, agent::serf_health_id)) {
    co_return fail(
        ErrorCode::conflict,
        fmt::format("Node {} left the catalog meanwhile: try again when it is back", node));
  }
  if (change.enable && (!found || api::is_replaceable(*found, change.reason)))
    co_return fail(ErrorCode::conflict, "The maintenance was removed meanwhile: try again");
  if (!change.enable && found && !api::is_drain(*found)) {
    co_return fail(ErrorCode::conflict,
                   fmt::format("The maintenance was enabled again, as an agent before 0.6.0 does "
                               "with its own. End it on {}, without -node",
                               node));
  }
  if (has_followed) co_return "";
  co_return fmt::format(
      "the change is in effect, but the agent on {} has not stored it yet: that agent is down, "
      "slow, or older than 0.6.0",
      node);
}

/// Returns a warning if the change has less effect than the client may expect, or else "".
std::string warning_for(Access access, const MaintenanceChange& change) {
  if (change.enable) {
    const auto kept = current_maintenance(access, change);
    if (!kept || change.reason.empty() || kept->notes == change.reason) return "";
    return "it was in maintenance already, and keeps its first reason and author";
  }
  if (change.service_id.empty() || !check_on(access, change.node, api::node_maintenance_id))
    return "";
  return "its node is still in maintenance. To end that: " +
         api::maintenance_command(false, change.node, "");
}

}  // namespace

Task<Result<std::string>> change_maintenance(Access access, MaintenanceChange change) {
  CONCLAVE_CO_TRY(co_await resolve_target(access, &change));
  const auto known = current_maintenance(access, change);
  const bool has_agent = change.node != api::agentless_node &&
                         check_on(access, change.node, agent::serf_health_id).has_value();
  std::string request_id = api::maintenance_id(change.service_id);
  std::optional<CommandBody> body;
  if (change.enable) {
    if (!known || api::is_replaceable(*known, change.reason) ||
        (change.output.ends_with(api::lasting_output_suffix) &&
         !api::is_lasting_maintenance(*known)))
      body = start_of_maintenance(change, has_agent);
  } else if (!known) {
    co_return warning_for(access, change);
  } else if (api::is_drain(*known) && !change.ends_drain) {
    co_return fail(ErrorCode::conflict,
                   "The instance is draining, because `conclave run` is "
                   "stopping its process. Its next start ends that");
  } else {
    body = end_of_maintenance(*known, has_agent);
    request_id = api::end_request_for(*known).check_id;
  }
  if (body) {
    Command command{.body = std::move(*body), .request_id = server_request_id()};
    const auto outcome = co_await commit(access.context, access.requester, std::move(command),
                                         {.is_authorized = true});
    if (!outcome) co_return std::unexpected(outcome.error());
    if (!outcome->txn_errors.empty())
      co_return fail(ErrorCode::conflict, outcome->txn_errors.front().what);
  }
  if (has_agent) {
    auto confirmed = co_await confirm_change(access, change, std::move(request_id));
    if (!confirmed || !confirmed->empty()) co_return confirmed;
  }
  co_return change.enable&& body ? std::string() : warning_for(access, change);
}

Task<Result<bool>> spare_start_requests(Access access, CommandBody* body) {
  const auto* removal = body_as<Deregister>(*body);
  if (removal != nullptr && api::is_maintenance_id(removal->check_id)) {
    CONCLAVE_CO_TRY(co_await catch_up(access.context, access.requester));
    const auto known = check_on(access, removal->node, removal->check_id);
    co_return !known || !api::is_start_request(*known);
  }
  auto* boxed = std::get_if<Boxed<Register>>(body);
  if (boxed == nullptr) co_return true;
  Register& registration = **boxed;
  if (std::ranges::none_of(registration.checks, api::is_maintenance_check)) co_return true;
  CONCLAVE_CO_TRY(co_await catch_up(access.context, access.requester));
  std::erase_if(registration.checks, [&](const api::HealthCheck& check) {
    const auto known = check_on(access, registration.node.node, check.check_id);
    return known && api::is_start_request(*known) && !api::is_same_maintenance(*known, check);
  });
  co_return true;
}

}  // namespace conclave::daemon::agentless
