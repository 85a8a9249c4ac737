#include <algorithm>
#include <ostream>
#include <string>
#include <vector>

#include "api/codec/writer.h"
#include "api/model/history_report.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr const char* path = "/v1/operator/history";

constexpr std::string_view usage = R"(Usage: conclave operator history [flags]

  Shows or changes the history retention settings.

      $ conclave operator history
      $ conclave operator history -bytes 1073741824 -age 720h -without-values secret/,tokens/
      $ conclave operator history -prefix config/ -age 2160h
      $ conclave operator history -prefix config/ -forget)";

void print(std::ostream& out, const api::HistoryConfig& config) {
  out << "Bytes = " << config.bytes << "\nAge = " << format_duration(config.age)
      << "\nWithoutValues =";
  for (const std::string& prefix : config.without_values) out << " " << printable(prefix);
  out << "\n";
  for (const api::PrefixHistory& one : config.prefixes) {
    out << "Prefix " << printable(one.prefix) << ": Bytes = " << one.bytes
        << ", Age = " << format_duration(one.age) << "\n";
  }
}

/// Parses a size such as "1048576", "512M" or "1GiB". All units are powers of 1024.
std::optional<std::uint64_t> parse_size(std::string_view text) {
  constexpr std::pair<std::string_view, int> units[] = {
      {"", 0}, {"K", 10}, {"KiB", 10}, {"M", 20}, {"MiB", 20}, {"G", 30}, {"GiB", 30}};
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const auto number = parse_u64(text.substr(0, digits));
  for (const auto& [unit, shift] : units) {
    if (number && unit == text.substr(digits) && *number <= UINT64_MAX >> shift) {
      return *number << shift;
    }
  }
  return std::nullopt;
}

/// Applies -bytes and -age to the global limits or to those of a retained prefix.
Result<void> apply_limits(const ParsedFlags& flags, auto& limits) {
  if (const auto bytes = flags.value("bytes")) {
    const auto number = parse_size(*bytes);
    if (!number) return refuse("-bytes takes a number, or a size such as 512MiB or 2GiB");
    limits.bytes = *number;
  }
  if (const auto age = flags.value("age")) {
    const auto length = parse_duration_with_days(*age);
    if (!length) return refuse("-age takes a duration such as 12h or 30d, not " + in_quotes(*age));
    limits.age = *length;
  }
  return {};
}

Result<void> apply_to_prefix(const ParsedFlags& flags, const std::string& prefix,
                             std::vector<api::PrefixHistory>& all) {
  auto known = std::ranges::find(all, prefix, &api::PrefixHistory::prefix);
  if (flags.is_on("forget")) {
    if (known == all.end())
      return refuse(in_quotes(prefix) + " has no retention settings of its own");
    all.erase(known);
    return {};
  }
  if (known == all.end()) known = all.insert(known, {.prefix = prefix});
  return apply_limits(flags, *known);
}

/// Applies the flags to `config`. Returns true if any setting was given.
Result<bool> apply_flags(const ParsedFlags& flags, api::HistoryConfig& config) {
  const auto prefix = flags.value("prefix");
  if (!prefix && flags.is_on("forget")) return refuse("-forget needs -prefix");
  CONCLAVE_TRY(prefix ? apply_to_prefix(flags, *prefix, config.prefixes)
                      : apply_limits(flags, config));
  const auto prefixes = flags.value("without-values");
  if (prefixes) {
    config.without_values.clear();
    for (std::size_t at = 0; at < prefixes->size();) {
      const std::size_t end = std::min(prefixes->find(',', at), prefixes->size());
      if (end > at) config.without_values.push_back(prefixes->substr(at, end - at));
      at = end + 1;
    }
  }
  return flags.value("bytes") || flags.value("age") || prefix || prefixes;
}

}  // namespace

int run_operator_history(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, usage,
      {{"age", false, "drop changes older than this; 0s: no age limit"},
       {"bytes", false, "drop the oldest changes when the history exceeds this size"},
       {"prefix", false,
        "retain history longer for this key prefix; -age and -bytes then apply to it"},
       {"forget", true, "with -prefix: remove the retention settings of that prefix"},
       {"without-values", false,
        "comma-separated key prefixes whose values are left out of the history"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  if (const auto alone = refuse_arguments(*command.flags); !alone) {
    return complain(terminal, alone.error().message);
  }
  auto config = command.client->get<api::HistoryConfig>(path);
  if (!config) return complain_of_error(terminal, config.error().message);
  const auto changed = apply_flags(*command.flags, *config);
  if (!changed) return complain_of_error(terminal, changed.error().message);
  if (*changed) {
    const auto done =
        command.client->expect_ok("PUT", path, {{"cas", std::to_string(config->modify_index)}},
                                  api::to_json(api::settings_of(*config)));
    if (!done) return complain_of_error(terminal, done.error().message);
    if (!done->contains("true")) {
      return complain_of_error(terminal, "The settings were changed concurrently: try again");
    }
  }
  print(terminal.out, *config);
  return exit_ok;
}

}  // namespace conclave::cli
