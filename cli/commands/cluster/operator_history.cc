#include <algorithm>
#include <string>
#include <vector>

#include "api/codec/writer.h"
#include "api/model/history_report.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/units.h"
#include "cli/commands/command.h"

namespace conclave::cli {
namespace {

constexpr const char* path = "/v1/operator/history";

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

/// Applies -bytes and -age to the global limits or to those of a retained prefix.
Result<void> apply_limits(const ParsedFlags& flags, auto& limits) {
  if (const auto bytes = flags.value("bytes")) {
    const auto number = parse_size(*bytes);
    if (!number) return refuse("-bytes takes a number, or a size such as 512MiB or 2GiB");
    limits.bytes = *number;
  }
  if (const auto age = flags.value("age")) {
    const auto length = parse_duration(*age);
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

Result<int> run_operator_history(const Invocation& call) {
  CONCLAVE_TRY_ASSIGN(auto config, call.client().get<api::HistoryConfig>(path));
  CONCLAVE_TRY_ASSIGN(const auto changed, apply_flags(call.flags, config));
  if (changed) {
    CONCLAVE_TRY_ASSIGN(
        const auto done,
        call.client().expect_ok("PUT", path, {{"cas", std::to_string(config.modify_index)}},
                                api::to_json(api::settings_of(config))));
    if (!done.contains("true")) return refuse("The settings were changed concurrently: try again");
  }
  print(call.out, config);
  return exit_ok;
}

const DeclaredCommand operator_history_command({
    .name = "operator history",
    .summary = "Show or change the history retention",
    .help = R"(
  Shows or changes the history retention settings.

      $ conclave operator history
      $ conclave operator history -bytes 1073741824 -age 720h -without-values secret/,tokens/
      $ conclave operator history -prefix config/ -age 2160h
      $ conclave operator history -prefix config/ -forget)",
    .flags = {{"age", false, "drop changes older than this; 0s: no age limit"},
              {"bytes", false, "drop the oldest changes when the history exceeds this size"},
              {"prefix", false,
               "retain history longer for this key prefix; -age and -bytes then apply to it"},
              {"forget", true, "with -prefix: remove the retention settings of that prefix"},
              {"without-values", false,
               "comma-separated key prefixes whose values are left out of the history"}},
    .error_prefix = "Error! ",
    .run = run_operator_history,
});

}  // namespace
}  // namespace conclave::cli
