// The commands that steer scheduled backups. Those that read a destination are in cli/offline.

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <ostream>
#include <thread>
#include <utility>

#include "api/codec/indent.h"
#include "api/codec/writer.h"
#include "api/model/backup.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/run/file.h"
#include "cli/commands/backup/backup_client.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/columns.h"
#include "cli/commands/commands.h"
#include "cli/commands/humanize.h"
#include "cli/commands/progress.h"

namespace conclave::cli {
namespace {

constexpr std::string_view backup_schedule_usage = R"(Usage: conclave backup schedule [flags]

  Turns scheduled backups on, or changes their settings; settings that are not given stay. The
  cluster then stores snapshots, and ships the changes between them. The command waits for the
  first snapshot in a new destination.

      $ conclave backup schedule -to s3://acme-backups/conclave -public-key backup.pub
      $ conclave backup schedule -interval 1h -retain 48)";
constexpr std::string_view backup_now_usage = R"(Usage: conclave backup now [flags]

  Stores a snapshot in the destination of scheduled backups, and waits until it is verified.)";
constexpr std::string_view backup_status_usage = R"(Usage: conclave backup status [flags]

  Shows the schedule, the last good snapshot and the last moment that can be restored. Exits with
  1 if backups are failing or late.)";
constexpr std::string_view backup_stop_usage = R"(Usage: conclave backup stop [flags]

  Ships the last changes, turns scheduled backups off and forgets their settings. Nothing in the
  destination is deleted.)";

constexpr auto backup_poll = std::chrono::milliseconds(250);
/// Polls that may fail in a row, for example during an election.
constexpr int backup_polls_failed_max = 20;

using Schedule = api::BackupSchedule;
constexpr std::pair<std::string_view, std::string Schedule::*> schedule_flags[] = {
    {"to", &Schedule::destination},
    {"interval", &Schedule::interval},
    {"ship-interval", &Schedule::ship_interval},
    {"max-age", &Schedule::max_age},
    {"access-key-id", &Schedule::access_key_id}};

Result<Schedule> schedule_with(Schedule schedule, const ParsedFlags& flags) {
  for (const auto& [name, member] : schedule_flags) {
    if (auto value = flags.value(name)) schedule.*member = std::move(*value);
  }
  if (schedule.destination.empty()) return refuse("Missing -to: a directory or s3://BUCKET/PREFIX");
  if (const auto count = flags.value("retain")) {
    const auto number = parse_u64(*count);
    if (!number) return refuse("-retain must be a number of snapshots");
    schedule.retain = *number;
  }
  if (const auto path = flags.value("public-key")) {
    CONCLAVE_TRY_ASSIGN(schedule.public_key, path->empty() ? "" : read_file(*path, 64 << 10));
    if (schedule.public_key.contains("PRIVATE KEY"))
      return refuse(*path + " has a private key, which must not reach the servers");
    if (!path->empty() && schedule.public_key.empty()) return refuse(*path + " is empty");
  }
  if (const auto path = flags.value("secret-access-key-file")) {
    CONCLAVE_TRY_ASSIGN(const std::string secret, read_file(*path, 4096));
    schedule.secret_access_key = trim_spaces(secret);
    if (schedule.secret_access_key.empty()) return refuse(*path + " is empty");
  }
  return schedule;
}

bool is_served(const api::BackupReport& report, std::uint64_t request) {
  return report.last && report.last->request >= request;
}

/// Waits for the snapshot that `report` has requested, and for the first error at most.
Result<api::BackupSummary> await_snapshot(const AgentClient& client, api::BackupReport report,
                                          std::ostream& err) {
  const std::uint64_t request = report.requests;
  std::optional<Progress> progress;
  api::BackupActivity shown;
  for (int failed = 0; !is_served(report, request);) {
    std::this_thread::sleep_for(backup_poll);
    auto next = call_backups(client, "GET");
    failed = next ? 0 : failed + 1;
    if (failed > backup_polls_failed_max) return std::unexpected(next.error());
    if (!next) continue;
    report = std::move(*next);
    if (!report.enabled) return refuse("backups were turned off");
    if (!report.error.empty() && !is_served(report, request)) {
      return refuse(fmt::format("{} {}. The cluster keeps trying: see `conclave backup status`",
                                report.server, report.error));
    }
    if (!report.running) continue;
    if (report.running->phase != shown.phase || report.running->done_bytes < shown.done_bytes) {
      progress.emplace(err, "Snapshot: " + printable(report.running->phase));
      shown = {};
    }
    if (progress) {
      progress->set_total(report.running->total_bytes);
      progress->add(report.running->done_bytes - shown.done_bytes);
    }
    shown = *report.running;
  }
  return report.last.value_or(api::BackupSummary{});
}

int finish_with_snapshot(Terminal& terminal, const ClientCommand& command,
                         const api::BackupReport& report) {
  if (command.flags->is_on("detach") || is_served(report, report.requests)) return exit_ok;
  const auto made = await_snapshot(*command.client, report, terminal.err);
  if (!made) return complain_of_error(terminal, made.error().message);
  terminal.out << printable(fmt::format("Stored and verified {} ({} in {})", made->name,
                                        bytes_in_words(static_cast<double>(made->bytes)),
                                        made->duration))
               << "\n";
  return exit_ok;
}

std::string seconds_ago(std::uint64_t seconds) {
  return time_in_words(std::chrono::seconds(seconds)) + " ago";
}

std::string backup_status_text(const api::BackupReport& report) {
  if (!report.schedule) return "Backups are off. Turn them on with `conclave backup schedule`.\n";
  const Schedule& schedule = *report.schedule;
  const bool has_max_age = parse_duration_with_days(schedule.max_age) != Nanos{};
  std::vector<std::vector<std::string>> rows = {
      {"Destination", schedule.destination},
      {"Cluster", report.cluster_id},
      {"Schedule", fmt::format("a snapshot every {}, changes every {}{}", schedule.interval,
                               schedule.ship_interval,
                               report.is_configured ? " (from the configuration)" : "")},
      {"Retention", fmt::format("{} snapshots{}", schedule.retain,
                                has_max_age ? ", for " + schedule.max_age + " at most" : "")},
      {"Encrypted", schedule.public_key.empty() ? "no" : "yes"},
      {"Server", report.server.empty() ? "none yet" : report.server},
      {"Last snapshot",
       (report.last ? fmt::format("{} ({}, {})", report.last->time, seconds_ago(report.age_seconds),
                                  bytes_in_words(static_cast<double>(report.last->bytes)))
                    : "none yet") +
           (report.is_overdue ? ": OVERDUE" : "")},
      {"Restorable until",
       (report.restorable_until.empty()
            ? "nothing yet"
            : fmt::format("{} ({})", report.restorable_until, seconds_ago(report.lag_seconds))) +
           (report.is_lagging ? ": LATE" : "")}};
  if (const auto& running = report.running) {
    rows.push_back({"Under way",
                    running->total_bytes == 0
                        ? running->phase
                        : fmt::format("{}, {} of {}", running->phase,
                                      bytes_in_words(static_cast<double>(running->done_bytes)),
                                      bytes_in_words(static_cast<double>(running->total_bytes)))});
  }
  if (!report.error.empty()) rows.push_back({"Error", report.error});
  return align_columns(std::move(rows));
}

const FlagSpec detach_flag{"detach", true, "do not wait for the snapshot"};

}  // namespace

ClientCommand begin_backup_command(Terminal& terminal, std::string_view usage,
                                   std::vector<FlagSpec> own, const Arguments& arguments) {
  ClientCommand command = begin_client_command(terminal, usage, std::move(own), arguments);
  if (command.exit_code) return command;
  Result<void> checked = refuse_arguments(*command.flags);
  const std::string format = command.flags->value("format").value_or("pretty");
  if (format != "pretty" && format != "json") checked = refuse("-format must be pretty or json");
  if (!checked) command.exit_code = complain_of_error(terminal, checked.error().message);
  return command;
}

Result<api::BackupReport> call_backups(const AgentClient& client, const std::string& method,
                                       std::string_view suffix, std::string body) {
  CONCLAVE_TRY_ASSIGN(
      const auto response,
      client.call(method, "/v1/operator/backup" + std::string(suffix), {}, std::move(body)));
  if (response.status == 404) return refuse("backups need servers and agents of 0.3.0 or later");
  if (response.status != 200) return std::unexpected(unexpected_response(response));
  return decode_answer<api::BackupReport>(response.body);
}

int run_backup_schedule(Terminal& terminal, const Arguments& arguments) {
  const auto command = begin_backup_command(
      terminal, backup_schedule_usage,
      {{"to", false, "a directory on the servers, or s3://BUCKET/PREFIX"},
       {"interval", false, "time between snapshots [6h]"},
       {"ship-interval", false, "time between shipments of changes [5s]"},
       {"retain", false, "number of snapshots to keep [28]"},
       {"max-age", false, "delete older snapshots, except the newest [0s: no limit]"},
       {"public-key", false, "PEM file with the key or certificate to encrypt for"},
       {"access-key-id", false, "S3 access key [the servers' environment or role]"},
       {"secret-access-key-file", false, "file with its secret"},
       detach_flag},
      arguments);
  if (command.exit_code) return *command.exit_code;
  const auto change = [&]() -> Result<api::BackupReport> {
    CONCLAVE_TRY_ASSIGN(const auto before, call_backups(*command.client, "GET"));
    CONCLAVE_TRY_ASSIGN(const Schedule schedule,
                        schedule_with(before.schedule.value_or(Schedule{}), *command.flags));
    return call_backups(*command.client, "PUT", "", api::to_json(schedule));
  };
  const auto report = change();
  if (!report) return complain_of_error(terminal, report.error().message);
  terminal.out << "Saved the schedule" << std::endl;
  return finish_with_snapshot(terminal, command, *report);
}

int run_backup_now(Terminal& terminal, const Arguments& arguments) {
  const auto command = begin_backup_command(terminal, backup_now_usage, {detach_flag}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto report = call_backups(*command.client, "POST", "/snapshot");
  if (!report) return complain_of_error(terminal, report.error().message);
  return finish_with_snapshot(terminal, command, *report);
}

int run_backup_status(Terminal& terminal, const Arguments& arguments) {
  const auto command = begin_backup_command(terminal, backup_status_usage,
                                            {{"format", false, "pretty or json"}}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto report = call_backups(*command.client, "GET");
  if (!report) return complain_of_error(terminal, report.error().message);
  terminal.out << (command.flags->value("format") == "json"
                       ? api::indent_json(api::to_json(*report))
                       : backup_status_text(*report));
  return report->error.empty() && !report->is_overdue && !report->is_lagging ? exit_ok
                                                                             : exit_failed;
}

int run_backup_stop(Terminal& terminal, const Arguments& arguments) {
  const auto command = begin_backup_command(terminal, backup_stop_usage, {}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto report = call_backups(*command.client, "DELETE");
  if (!report) return complain_of_error(terminal, report.error().message);
  terminal.out << "Backups are off\n";
  return exit_ok;
}

}  // namespace conclave::cli
