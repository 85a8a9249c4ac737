#include <fmt/format.h>

#include <utility>

#include "agent/rules/definitions.h"
#include "agent/rules/validate.h"
#include "base/core/printable.h"
#include "base/run/log.h"
#include "daemon/agentless/definitions.h"
#include "daemon/agentless/operations.h"
#include "daemon/request/authorization/permissions.h"
#include "daemon/request/path.h"
#include "daemon/request/write.h"
#include "daemon/state/agentless.h"
#include "daemon/tables/agentless/check_definitions.h"

namespace conclave::daemon::agentless {
namespace {

/// The request ID lets the server repeat the command if the leader is lost.
Task<Result<void>> commit_once(Access access, CommandBody body) {
  Command command{.body = std::move(body), .request_id = server_request_id()};
  CONCLAVE_CO_TRY(co_await commit(access.context, access.requester, std::move(command)));
  co_return Result<void>();
}

/// The state machine refuses a taken ID too, but its refusals are answered with 500.
Task<Result<void>> commit_registration(Access access, Register command) {
  std::string objection = check_ids_objection(whole_state(*access.context).rows(), command);
  Result<void> done = co_await commit_once(access, std::move(command));
  if (!done && done.error().code == ErrorCode::failed && !objection.empty())
    co_return refuse(std::move(objection));
  co_return done;
}

/// Looks the ID up in a current state. A server whose setting is off still serves the IDs that it
/// finds, but asks no leader about others.
template <class Row>
Task<Result<std::optional<Row>>> look_up(
    Access access, std::optional<Row> (*find)(AccessContext&, const std::string&), std::string id) {
  if (!access.context->settings->agentless_services && !find(*access.context, id))
    co_return std::nullopt;
  CONCLAVE_CO_TRY(co_await catch_up(access.context, access.requester));
  co_return find(*access.context, id);
}

Deregister removal_of(std::string service_id, std::string check_id) {
  return {std::string(api::agentless_node), std::move(service_id), std::move(check_id)};
}

Task<Result<Beat>> beat_as_permitted(Access access, Heartbeats* heartbeats, Heartbeat heartbeat) {
  const auto check = stored_check(*access.context, heartbeat.check_id);
  if (!check || check->service_id.empty()) co_return Beat::unknown;
  heartbeat.service = check->service_name;
  CONCLAVE_CO_TRY(co_await authorize_write(access.context, access.requester, api::Resource::service,
                                           heartbeat.service));
  co_return co_await heartbeats->send(std::move(heartbeat));
}

}  // namespace

Counter& address_changes(Metrics& metrics) {
  return metrics.counter("conclave.agentless.address_changes",
                         "Registrations that gave a known service ID another address or port");
}

bool takes_registrations(AccessContext& context) {
  return context.settings->agentless_services &&
         !is_agentless_name_taken(whole_state(context).rows());
}

Task<Result<std::string>> register_service(Access access, api::ServiceDefinition service,
                                           bool replaces_checks) {
  AccessContext& context = *access.context;
  CONCLAVE_CO_TRY_ASSIGN(Register command, service_registration(std::move(service), replaces_checks,
                                                                context.settings->datacenter));
  const api::NodeService wanted = command.service.value_or(api::NodeService{});
  CONCLAVE_CO_TRY_ASSIGN(const auto before, co_await look_up(access, stored_service, wanted.id));
  CONCLAVE_CO_TRY(co_await commit_registration(access, std::move(command)));
  if (!before || (before->address == wanted.address && before->port == wanted.port)) co_return "";
  const std::string warning = fmt::format(
      "service ID {} moved from {} port {} to {} port {}; each instance needs an ID of its own",
      in_quotes(wanted.id), in_quotes(before->address), before->port, in_quotes(wanted.address),
      wanted.port);
  address_changes(context.metrics).add();
  log_warn("agentless", "{}", warning);
  co_return warning;
}

Task<Result<void>> register_check(Access access, api::CheckDefinition check) {
  const std::string service_id = check.service_id;
  CONCLAVE_CO_TRY_ASSIGN(const auto service, co_await look_up(access, stored_service, service_id));
  if (!service) {
    agent::normalise(check);
    CONCLAVE_CO_TRY(agent::validate_check(check));
    co_return fail(ErrorCode::not_found, "ServiceID \"" + service_id + "\" does not exist");
  }
  CONCLAVE_CO_TRY_ASSIGN(Register command, check_registration(std::move(check)));
  co_return co_await commit_registration(access, std::move(command));
}

Task<Result<void>> remove_service(Access access, std::string id) {
  CONCLAVE_CO_TRY_ASSIGN(const auto service, co_await look_up(access, stored_service, id));
  // An empty ID would name the whole node.
  if (!service || id.empty()) co_return agent::unknown_service(id);
  co_return co_await commit_once(access, removal_of(std::move(id), ""));
}

Task<Result<void>> remove_check(Access access, std::string id) {
  CONCLAVE_CO_TRY_ASSIGN(const auto check, co_await look_up(access, stored_check, id));
  if (!check || id.empty()) co_return agent::unknown_check(id);
  co_return co_await commit_once(access, removal_of("", std::move(id)));
}

Task<Result<void>> set_maintenance(Access access, std::string service_id, bool enable,
                                   std::string reason) {
  CONCLAVE_CO_TRY_ASSIGN(const auto service, co_await look_up(access, stored_service, service_id));
  if (!service) co_return agent::unknown_service(service_id);
  CONCLAVE_CO_TRY(co_await authorize_write(access.context, access.requester, api::Resource::service,
                                           service->service));
  Register command = maintenance_registration(service->id, std::move(reason));
  std::string check_id = command.checks.front().check_id;
  if (stored_check(*access.context, check_id).has_value() == enable) co_return Result<void>();
  if (enable) co_return co_await commit_once(access, std::move(command));
  co_return co_await commit_once(access, removal_of("", std::move(check_id)));
}

Task<Result<void>> send_heartbeat(Access access, Heartbeats* heartbeats, std::string check_id,
                                  agent::CheckResult result) {
  const Heartbeat heartbeat{.check_id = check_id,
                            .status = std::string(agent::status_text(result.status)),
                            .output = std::move(result.output)};
  CONCLAVE_CO_TRY_ASSIGN(Beat beat, co_await beat_as_permitted(access, heartbeats, heartbeat));
  if (beat == Beat::unknown) {  // This server may lag behind the registration.
    CONCLAVE_CO_TRY(co_await look_up(access, stored_check, check_id));
    CONCLAVE_CO_TRY_ASSIGN(beat, co_await beat_as_permitted(access, heartbeats, heartbeat));
  }
  if (beat == Beat::renewed) co_return Result<void>();
  if (beat == Beat::unknown) co_return agent::unknown_check(check_id);
  co_return fail(ErrorCode::failed, "CheckID \"" + check_id + "\" does not have associated TTL");
}

}  // namespace conclave::daemon::agentless
