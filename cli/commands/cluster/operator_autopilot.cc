#include <fmt/format.h>

#include "api/codec/indent.h"
#include "api/codec/reader.h"
#include "api/codec/writer.h"
#include "api/model/operator.h"
#include "base/core/duration.h"
#include "base/core/printable.h"
#include "cli/commands/command.h"

namespace conclave::cli {
namespace {

constexpr const char* configuration_path = "/v1/operator/autopilot/configuration";

void print_state(std::ostream& out, const api::AutopilotState& state) {
  out << fmt::format(
      "Healthy:                      {}\nFailure Tolerance:            {}\n"
      "Optimistic Failure Tolerance: {}\nLeader:                       {}\n{}Voters:\n",
      state.healthy, state.failure_tolerance, state.optimistic_failure_tolerance, state.leader,
      state.feature_level == 0
          ? ""
          : fmt::format("Feature Level:                {}\n", state.feature_level));
  for (const std::string& voter : state.voters) out << "   " << voter << "\n";
  out << "Servers:\n";
  for (const auto& [id, server] : state.servers) {
    out << fmt::format(
        "   {}\n      Name:            {}\n      Address:         {}\n      Version:         {}\n"
        "      Status:          {}\n      Node Type:       {}\n      Node Status:     {}\n"
        "      Healthy:         {}\n      Last Contact:    {}\n      Last Term:       {}\n"
        "      Last Index:      {}\n",
        id, printable(server.name), server.address, server.version, server.status, server.node_type,
        server.node_status, server.healthy, server.last_contact, server.last_term,
        server.last_index);
    if (!server.redundancy_zone.empty()) {
      out << "      Zone:            " << printable(server.redundancy_zone) << "\n";
    }
    if (server.percent_received) {
      out << fmt::format("      Received:        {}%\n", *server.percent_received);
    }
  }
}

/// A flag of set-config and the member of the JSON that it changes.
struct ConfigFlag {
  std::string_view name;
  std::string_view member;
  bool quoted;  ///< A text or a duration, not a number or a boolean.
};

constexpr ConfigFlag config_flags[] = {
    {"cleanup-dead-servers", "CleanupDeadServers", false},
    {"last-contact-threshold", "LastContactThreshold", true},
    {"max-trailing-logs", "MaxTrailingLogs", false},
    {"min-quorum", "MinQuorum", false},
    {"server-stabilization-time", "ServerStabilizationTime", true},
    {"redundancy-zone-tag", "RedundancyZoneTag", true},
    {"disable-upgrade-migration", "DisableUpgradeMigration", false},
    {"upgrade-version-tag", "UpgradeVersionTag", true},
};

Result<void> apply_flag(const ConfigFlag& flag, const std::string& value,
                        api::AutopilotConfig& config) {
  std::string text;
  if (flag.quoted) {
    api::JsonObject(text).add(flag.member, value).end();
  } else {
    api::JsonObject(text).add_raw(flag.member, value).end();
  }
  const auto json = api::parse_json(text);
  const auto read =
      json ? api::read_json(*json, config) : Result<void>(std::unexpected(json.error()));
  if (read) return {};
  return fail(ErrorCode::bad_request, fmt::format("invalid value \"{}\" for flag -{}: {}", value,
                                                  flag.name, read.error().message));
}

Result<int> run_operator_autopilot_get_config(const Invocation& call) {
  const auto config = call.client().get<api::AutopilotSettings>(configuration_path);
  if (!config) return fail("Error querying Autopilot configuration", config.error());
  call.out << fmt::format(
      "CleanupDeadServers = {}\nLastContactThreshold = {}\nMaxTrailingLogs = {}\nMinQuorum = {}\n"
      "ServerStabilizationTime = {}\nRedundancyZoneTag = \"{}\"\nDisableUpgradeMigration = {}\n"
      "UpgradeMigrationTag = \"{}\"\n",
      config->cleanup_dead_servers, config->last_contact_threshold, config->max_trailing_logs,
      config->min_quorum, config->server_stabilization_time, config->redundancy_zone_tag,
      config->disable_upgrade_migration, config->upgrade_version_tag);
  return exit_ok;
}

const DeclaredCommand operator_autopilot_get_config_command({
    .name = "operator autopilot get-config",
    .summary = "Show autopilot's configuration",
    .help = R"(
  Shows the configuration of autopilot, which `set-config` changes.)",
    .arguments = any_arguments,
    .run = run_operator_autopilot_get_config,
});

Result<int> run_operator_autopilot_set_config(const Invocation& call) {
  auto config = call.client().get<api::AutopilotConfig>(configuration_path);
  if (!config) return fail("Error querying Autopilot configuration", config.error());
  for (const ConfigFlag& flag : config_flags) {
    const auto value = call.flags.value(flag.name);
    if (!value) continue;
    CONCLAVE_TRY(apply_flag(flag, *value, *config));
  }
  auto done = call.client().expect_ok("PUT", configuration_path,
                                      {{"cas", std::to_string(config->modify_index)}},
                                      api::to_json(api::settings_of(*config)));
  if (!done) return fail("Error setting Autopilot configuration", done.error());
  if (!done->contains("true")) {
    return refuse("Configuration could not be atomically updated, please try again");
  }
  call.out << "Configuration updated!\n";
  return exit_ok;
}

const DeclaredCommand operator_autopilot_set_config_command({
    .name = "operator autopilot set-config",
    .summary = "Update autopilot's configuration",
    .help = R"(
  Changes the configuration of autopilot. Settings without a flag keep their value. If another
  client changes the configuration at the same time, the command fails and changes nothing.

      $ conclave operator autopilot set-config -cleanup-dead-servers=false)",
    .flags = {{"cleanup-dead-servers", true, "remove failed servers automatically"},
              {"last-contact-threshold", false,
               "a server with no leader contact for longer than this is unhealthy, e.g. 200ms"},
              {"max-trailing-logs", false,
               "a server that is more than this many log entries behind is unhealthy"},
              {"min-quorum", false,
               "remove failed voters until this many remain; 0 = only replaced ones"},
              {"server-stabilization-time", false,
               "how long a new server must be healthy before it becomes a voter"},
              {"redundancy-zone-tag", false,
               "node_meta key with a server's zone; each zone gets one voter"},
              {"disable-upgrade-migration", true, "stored without effect"},
              {"upgrade-version-tag", false, "stored without effect"}},
    .run = run_operator_autopilot_set_config,
});

Result<int> run_operator_autopilot_state(const Invocation& call) {
  CONCLAVE_TRY_ASSIGN(auto body, call.client().expect_ok("GET", "/v1/operator/autopilot/state"));
  CONCLAVE_TRY_ASSIGN(const auto state, decode_answer<api::AutopilotState>(body));
  if (call.wants_json()) {
    call.out << api::indent_json(body);
  } else {
    print_state(call.out, state);
  }
  return exit_ok;
}

const DeclaredCommand operator_autopilot_state_command({
    .name = "operator autopilot state",
    .summary = "Show the health of the servers",
    .help = R"(
  Shows the health of the servers, and how many of them may fail before the quorum is lost.)",
    .flags = {format_flag("Unknown format: {value}, must be one of: json|pretty")},
    .arguments = any_arguments,
    .error_prefix = "Error querying Autopilot state: ",
    .run = run_operator_autopilot_state,
});

}  // namespace
}  // namespace conclave::cli
