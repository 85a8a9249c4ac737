#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "api/model/agentless.h"
#include "api/model/catalog.h"
#include "base/core/printable.h"
#include "cli/commands/command.h"

namespace conclave::cli {
namespace {

constexpr std::string_view node_check = "_node_maintenance";
constexpr std::string_view service_check_prefix = "_service_maintenance:";
/// An agent that stands still must not keep a deployment waiting for ever.
constexpr Nanos maint_timeout = std::chrono::minutes(1);

/// What is wrong with the flags, "" when nothing is.
std::string_view contradiction_in(const ParsedFlags& flags) {
  const bool enable = flags.is_on("enable");
  const bool disable = flags.is_on("disable");
  if (enable && disable) return "Only one of -enable or -disable may be provided";
  if (!enable && !flags.text("reason").empty()) return "Reason may only be provided with -enable";
  if (!enable && !disable && !flags.text("service").empty()) {
    return "Service requires either -enable or -disable";
  }
  return "";
}

Result<int> list_maintenance(Terminal& terminal, const AgentClient& client) {
  const auto checks = client.get<std::map<std::string, api::HealthCheck>>("/v1/agent/checks");
  if (!checks) return fail("Error getting checks", checks.error());
  for (const auto& [id, check] : *checks) {
    if (id == node_check) {
      terminal.out << "Node:\n  Name:   " << printable(check.node) << "\n";
    } else if (id.starts_with(service_check_prefix)) {
      terminal.out << "Service:\n  ID:     " << printable(check.service_id) << "\n";
    } else {
      continue;
    }
    terminal.out << "  Reason: " << printable(check.notes) << "\n\n";
  }
  return exit_ok;
}

bool has_agentless_checks(const AgentClient& client) {
  const auto checks = client.get<std::map<std::string, api::HealthCheck>>("/v1/agent/checks");
  return checks && std::ranges::any_of(*checks, [](const auto& one) {
           return one.second.node == api::agentless_node;
         });
}

Result<int> change(Terminal& terminal, const AgentClient& client, const ParsedFlags& flags) {
  const bool enable = flags.is_on("enable");
  const std::string service = flags.text("service");
  std::vector<AgentClient::Query> query = {{"enable", enable ? "true" : "false"}};
  if (enable) query.push_back({"reason", flags.text("reason")});
  const std::string path = service.empty()
                               ? "/v1/agent/maintenance"
                               : "/v1/agent/service/maintenance/" + escape_path(service);
  const std::string_view what = service.empty() ? "node" : "service";
  if (enable && service.empty() && has_agentless_checks(client)) {
    terminal.err << "Warning: this affects only the server's own node. Services without an agent "
                    "keep their traffic; take each out with -service ID.\n";
  }
  const auto done = client.expect_ok("PUT", path, std::move(query));
  if (!done) {
    return fail(fmt::format("Error {} {} maintenance", enable ? "enabling" : "disabling", what),
                done.error());
  }
  terminal.out << (service.empty() ? "Node" : "Service") << " maintenance is now "
               << (enable ? "enabled" : "disabled");
  if (!service.empty()) terminal.out << " for \"" << service << "\"";
  terminal.out << "\n";
  return exit_ok;
}

Result<int> run_maint(const Invocation& call) {
  const std::string_view wrong = contradiction_in(call.flags);
  if (!wrong.empty()) return refuse(std::string(wrong));
  const AgentClient client = call.client().as_host_owner().with_timeout(maint_timeout);
  const bool changing = call.flags.is_on("enable") || call.flags.is_on("disable");
  if (changing) return change(call.terminal, client, call.flags);
  return list_maintenance(call.terminal, client);
}

const DeclaredCommand maint_command({
    .name = "maint",
    .summary = "Put the node or a service into maintenance mode",
    .help = R"(
  Puts the agent's node, or one of its services, into maintenance mode and back. In maintenance it
  has a critical check, so queries for healthy instances leave it out, also after a restart of the
  agent. Without flags the command lists what is in maintenance, and why.

      $ conclave maint -enable -reason "new disk"  # as root
      $ conclave maint -enable -service web-1 -reason "deploying 2.4"
      $ conclave maint -disable -service web-1)",
    .flags = {{"enable", true, "enable maintenance mode"},
              {"disable", true, "disable maintenance mode"},
              {"reason", false, "reason for the maintenance; requires -enable"},
              {"service", false, "ID of one service, instead of the whole node"}},
    .run = run_maint,
});

}  // namespace
}  // namespace conclave::cli
