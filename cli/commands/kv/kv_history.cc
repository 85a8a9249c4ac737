#include <fmt/format.h>

#include <ostream>
#include <vector>

#include "api/model/history_report.h"
#include "base/core/duration.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/utc.h"
#include "base/run/clock.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/columns.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view history_usage = R"(Usage: conclave kv history [flags] KEY

  Shows the versions of a key, newest first: who wrote them, and when. This also works for deleted
  keys.

      $ conclave kv history app/limit)";

constexpr std::string_view diff_usage = R"(Usage: conclave kv diff -from POINT [-to POINT] [PREFIX]

  Shows which keys below a prefix differ between two points in time. A point is a revision (4711), a
  time (2026-03-01T10:00:00Z) or a relative time (-10m).

      $ conclave kv diff -from -10m app/)";

constexpr std::string_view undo_usage = R"(Usage: conclave kv undo [-dry-run] -to POINT PREFIX

  Reverts all keys below a prefix to their state at POINT, and shows the changes. Up to 400 keys are
  reverted in one transaction; more take several. It stops if another client changes one of the keys
  meanwhile. See `conclave kv diff` for the format of POINT. Keys locked by a session, now or at
  POINT, are skipped and listed. A key that had a TTL gets a fresh one.

      $ conclave kv undo -dry-run -to -10m app/
      $ conclave kv undo -to 4711 app/)";

constexpr std::string_view purge_usage = R"(Usage: conclave kv purge [-recurse] KEY

  Permanently removes all values of a key from the history. The record of who changed it and when is
  kept. The current value is not affected, so delete or overwrite a secret first.

      $ conclave kv delete app/password && conclave kv purge app/password
      $ conclave kv purge -recurse secrets/)";

constexpr std::size_t shown_value_bytes_max = 60;

std::string shorten(const std::string& value) {
  if (value.size() <= shown_value_bytes_max) return printable(value);
  return printable(value.substr(0, shown_value_bytes_max)) + "...";
}

int print_versions(Terminal& terminal, const std::vector<api::KeyVersion>& versions) {
  std::vector<std::vector<std::string>> rows = {{"Revision", "Time", "By", "Operation", "Value"}};
  for (const api::KeyVersion& version : versions) {
    rows.push_back({std::to_string(version.revision), version.time.empty() ? "-" : version.time,
                    version.by.empty() ? "-" : version.by, version.operation,
                    version.without_value ? "(not retained)" : shorten(version.value.data)});
  }
  terminal.out << align_columns(std::move(rows));
  return exit_ok;
}

void print_differences(std::ostream& out, const std::vector<api::KeyDifference>& differences) {
  for (const api::KeyDifference& one : differences) {
    const bool shows_flags = one.from && one.to && one.from->flags != one.to->flags;
    const auto print = [&](std::string_view mark, const api::KvEntry& entry) {
      out << mark << printable(one.key) << "=" << printable(entry.value.data);
      if (shows_flags) out << " (flags " << entry.flags << ")";
      out << "\n";
    };
    if (one.from) print("- ", *one.from);
    if (one.to) print("+ ", *one.to);
  }
}

/// Converts a relative time such as -10m to an absolute one, so it does not drift between requests.
Result<std::string> fixed_point(const std::string& text) {
  if (!text.starts_with('-')) return text;
  CONCLAVE_TRY_ASSIGN(const Nanos ago, parse_duration(text));
  return format_utc(system_clock().wall_now() + ago);
}

struct Comparison {
  std::vector<api::KeyDifference> differences;
  std::string revision;  ///< The latest revision at the time of the comparison.
};

Result<Comparison> compare(const AgentClient& client, const std::string& prefix,
                           std::vector<AgentClient::Query> points) {
  CONCLAVE_TRY_ASSIGN(
      const auto response,
      client.call("GET", "/v1/history/diff/" + escape_path(prefix), std::move(points)));
  if (response.status != 200) return std::unexpected(unexpected_response(response));
  Comparison comparison{.revision = std::string(response.header("x-consul-index"))};
  CONCLAVE_TRY_ASSIGN(comparison.differences,
                      decode_answer<std::vector<api::KeyDifference>>(response.body));
  return comparison;
}

/// Returns the only positional argument without a leading slash; "" unless there is exactly one.
std::string key_argument(const ParsedFlags& flags) {
  if (flags.positionals().size() != 1) return "";
  std::string key = flags.positionals().front();
  if (key.starts_with('/')) key.erase(0, 1);
  return key;
}

}  // namespace

int run_kv_history(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, history_usage, {{"limit", false, "how many versions to show [100]"}}, arguments);
  if (command.exit_code) return *command.exit_code;
  const std::string key = key_argument(*command.flags);
  if (key.empty()) return complain_of_error(terminal, "This command takes one KEY");
  const auto versions = command.client->get<std::vector<api::KeyVersion>>(
      "/v1/history/key/" + escape_path(key),
      {{"limit", command.flags->value("limit").value_or("100")}});
  if (!versions) return complain_of_error(terminal, versions.error().message);
  if (versions->empty()) {
    return complain_of_error(terminal, "No history for key " + in_quotes(key));
  }
  return print_versions(terminal, *versions);
}

int run_kv_diff(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, diff_usage,
                                      {{"from", false, "revision or time to compare from"},
                                       {"to", false, "revision or time to compare to [now]"}},
                                      arguments);
  if (command.exit_code) return *command.exit_code;
  const ParsedFlags& flags = *command.flags;
  if (flags.positionals().size() > 1) return complain_of_error(terminal, "Too many arguments");
  if (!flags.value("from")) return complain_of_error(terminal, "Missing -from");
  std::vector<AgentClient::Query> points = {{"from", *flags.value("from")}};
  if (const auto to = flags.value("to")) points.push_back({"to", *to});
  const auto comparison = compare(*command.client, key_argument(flags), std::move(points));
  if (!comparison) return complain_of_error(terminal, comparison.error().message);
  print_differences(terminal.out, comparison->differences);
  return exit_ok;
}

int run_kv_undo(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, undo_usage,
                                      {{"dry-run", true, "show what would be changed"},
                                       {"to", false, "point in time to revert to"}},
                                      arguments);
  if (command.exit_code) return *command.exit_code;
  const ParsedFlags& flags = *command.flags;
  const std::string prefix = key_argument(flags);
  if (prefix.empty()) return complain_of_error(terminal, "This command takes one PREFIX");
  if (!flags.value("to")) return complain_of_error(terminal, "Missing -to");
  const auto to = fixed_point(*flags.value("to"));
  if (!to) return complain_of_error(terminal, to.error().message);
  auto comparison = compare(*command.client, prefix, {{"to", *to}});
  if (!comparison) return complain_of_error(terminal, comparison.error().message);
  for (const api::KeyDifference& one : comparison->differences) {
    if (one.is_of_session())
      terminal.err << printable(one.key) << " skipped: it is or was locked by a session\n";
  }
  std::erase_if(comparison->differences, [](const auto& one) { return one.is_of_session(); });
  print_differences(terminal.out, comparison->differences);
  if (flags.is_on("dry-run") || comparison->differences.empty()) return exit_ok;
  const auto done =
      command.client->expect_ok("PUT", "/v1/history/undo/" + escape_path(prefix),
                                {{"to", *to}, {"seen", comparison->revision}, {"batches", "true"}});
  if (!done) return complain_of_error(terminal, "Undo failed: " + done.error().message);
  terminal.out << "Success! Keys reverted: " << *done << "\n";
  return exit_ok;
}

int run_kv_purge(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, purge_usage,
      {{"recurse", true, "treat KEY as a prefix and purge all keys under it"}}, arguments);
  if (command.exit_code) return *command.exit_code;
  const std::string key = key_argument(*command.flags);
  if (key.empty()) return complain_of_error(terminal, "This command takes one KEY");
  const std::string path = "/v1/history/key/" + escape_path(key);
  if (!command.flags->is_on("recurse")) {
    const auto versions = command.client->get<std::vector<api::KeyVersion>>(path, {{"limit", "1"}});
    if (versions && versions->empty()) {
      return complain_of_error(
          terminal, "The history has no key " + in_quotes(key) + ". For a prefix, add -recurse");
    }
  }
  const auto done = command.client->expect_ok(
      "DELETE", path, {{"recurse", command.flags->value("recurse").value_or("false")}});
  if (!done) return complain_of_error(terminal, done.error().message);
  terminal.out << "Success! Purged from the history: " << printable(key) << "\n";
  return exit_ok;
}

}  // namespace conclave::cli
