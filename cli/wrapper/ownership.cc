#include "cli/wrapper/ownership.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/rules/status.h"
#include "api/model/agentless.h"
#include "base/core/text.h"

namespace conclave::cli {
namespace {

std::string_view run_of(std::string_view check_id) {
  return check_id.substr(check_id.rfind(':') + 1);
}

}  // namespace

std::string name_of_run(Nanos began, std::string_view random) {
  return fmt::format("{:016x}{}", began.count(), encode_hex(random));
}

api::ServiceDefinition wrapped_service(const WrapperOptions& options, std::string_view run) {
  api::ServiceDefinition service = options.service;
  api::CheckDefinition& check = service.check.emplace();
  check.check_id = fmt::format("{}{}:{}", api::wrapper_check_prefix, service.id, run);
  check.name = "conclave run " + service.name;  // Status changes are counted by this name.
  check.status = agent::status_text(agent::CheckStatus::critical);
  check.ttl = options.ttl;
  check.deregister_critical_service_after = options.deregister_after;
  return service;
}

std::string drain_reason(std::string_view check_id) {
  return fmt::format("{} ({}).", api::drain_reason_prefix, check_id);
}

Ownership ownership_of(std::span<const api::HealthCheck> checks, std::string_view check_id) {
  Ownership found;
  for (const api::HealthCheck& check : checks) {
    if (check.check_id == check_id) {
      found.owner = Owner::this_wrapper;
    } else if (check.check_id.starts_with(agent::service_maintenance_prefix)) {
      found.has_our_maintenance = check.notes == drain_reason(check_id);
      found.has_operator_maintenance = !check.notes.starts_with(api::drain_reason_prefix);
    } else if (check.check_id.starts_with(api::wrapper_check_prefix) &&
               found.owner == Owner::no_wrapper && run_of(check.check_id) > run_of(check_id)) {
      found.owner = Owner::other_wrapper;
    }
  }
  return found;
}

bool is_withdrawn(std::span<const api::HealthCheck> checks, std::string_view check_id) {
  const auto ours = std::ranges::find(checks, check_id, &api::HealthCheck::check_id);
  return ours == checks.end() || std::ranges::any_of(checks, [&](const api::HealthCheck& check) {
           return check.node == ours->node && check.service_id == ours->service_id &&
                  agent::parse_status(check.status) == agent::CheckStatus::critical;
         });
}

}  // namespace conclave::cli
