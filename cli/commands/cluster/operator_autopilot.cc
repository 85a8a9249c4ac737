#include <fmt/format.h>

#include <ostream>

#include "api/codec/indent.h"
#include "api/codec/reader.h"
#include "api/codec/writer.h"
#include "api/model/operator.h"
#include "base/core/duration.h"
#include "base/core/printable.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/commands.h"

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

constexpr std::string_view get_config_usage =
    R"(Usage: conclave operator autopilot get-config [flags]

  Shows the configuration of autopilot, which `set-config` changes.)";

constexpr std::string_view set_config_usage =
    R"(Usage: conclave operator autopilot set-config [flags]

  Changes the configuration of autopilot. Settings without a flag keep their value. If another
  client changes the configuration at the same time, the command fails and changes nothing.

      $ conclave operator autopilot set-config -cleanup-dead-servers=false)";

constexpr std::string_view state_usage = R"(Usage: conclave operator autopilot state [flags]

  Shows the health of the servers, and how many of them may fail before the quorum is lost.)";

}  // namespace

int run_operator_autopilot_get_config(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, get_config_usage, {}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto config = command.client->get<api::AutopilotSettings>(configuration_path);
  if (!config) {
    terminal.err << "Error querying Autopilot configuration: " << config.error().message << "\n";
    return exit_failed;
  }
  terminal.out << fmt::format(
      "CleanupDeadServers = {}\nLastContactThreshold = {}\nMaxTrailingLogs = {}\nMinQuorum = {}\n"
      "ServerStabilizationTime = {}\nRedundancyZoneTag = \"{}\"\nDisableUpgradeMigration = {}\n"
      "UpgradeMigrationTag = \"{}\"\n",
      config->cleanup_dead_servers, config->last_contact_threshold, config->max_trailing_logs,
      config->min_quorum, config->server_stabilization_time, config->redundancy_zone_tag,
      config->disable_upgrade_migration, config->upgrade_version_tag);
  return exit_ok;
}

int run_operator_autopilot_set_config(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, set_config_usage,
      {{"cleanup-dead-servers", true, "remove failed servers automatically"},
       {"last-contact-threshold", false,
        "a server with no leader contact for longer than this is unhealthy, e.g. 200ms"},
       {"max-trailing-logs", false,
        "a server that is more than this many log entries behind is unhealthy"},
       {"min-quorum", false, "do not remove failed servers if fewer voters than this would remain"},
       {"server-stabilization-time", false,
        "how long a new server must be healthy before it becomes a voter"},
       {"redundancy-zone-tag", false,
        "node_meta key with a server's zone; each zone gets one voter"},
       {"disable-upgrade-migration", true, "stored without effect"},
       {"upgrade-version-tag", false, "stored without effect"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  if (const auto alone = refuse_arguments(*command.flags); !alone) {
    return complain(terminal, alone.error().message);
  }
  auto config = command.client->get<api::AutopilotConfig>(configuration_path);
  if (!config) {
    terminal.err << "Error querying Autopilot configuration: " << config.error().message << "\n";
    return exit_failed;
  }
  for (const ConfigFlag& flag : config_flags) {
    const auto value = command.flags->value(flag.name);
    if (!value) continue;
    if (const auto applied = apply_flag(flag, *value, *config); !applied) {
      terminal.err << applied.error().message << "\n";
      return exit_failed;
    }
  }
  auto done = command.client->expect_ok("PUT", configuration_path,
                                        {{"cas", std::to_string(config->modify_index)}},
                                        api::to_json(api::settings_of(*config)));
  if (!done) {
    terminal.err << "Error setting Autopilot configuration: " << done.error().message << "\n";
    return exit_failed;
  }
  if (!done->contains("true")) {
    terminal.err << "Configuration could not be atomically updated, please try again\n";
    return exit_failed;
  }
  terminal.out << "Configuration updated!\n";
  return exit_ok;
}

int run_operator_autopilot_state(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, state_usage,
                                      {{"format", false, "pretty or json [pretty]"}}, arguments);
  if (command.exit_code) return *command.exit_code;
  const std::string format = command.flags->value("format").value_or("pretty");
  if (format != "pretty" && format != "json") {
    terminal.err << "Unknown format: " << format << ", must be one of: json|pretty\n";
    return exit_failed;
  }
  auto body = command.client->expect_ok("GET", "/v1/operator/autopilot/state");
  auto state = body ? decode_answer<api::AutopilotState>(*body)
                    : Result<api::AutopilotState>(std::unexpected(body.error()));
  if (!state) {
    terminal.err << "Error querying Autopilot state: " << state.error().message << "\n";
    return exit_failed;
  }
  if (format == "json") {
    terminal.out << api::indent_json(*body);
  } else {
    print_state(terminal.out, *state);
  }
  return exit_ok;
}

}  // namespace conclave::cli
