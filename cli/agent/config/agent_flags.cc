#include "cli/agent/config/agent_flags.h"

#include <algorithm>

namespace conclave::cli {
namespace {

using enum AgentFlagKind;

std::string flag_help(const KeyRule& rule) {
  std::string help(rule.why.empty() ? rule.help : rule.why);
  if (rule.key_class == KeyClass::refused) return "not supported: " + help;
  if (rule.key_class != KeyClass::implemented) return "accepted without effect: " + help;
  if (rule.type == KeyType::text_map) return help + ", as key:value; may be repeated";
  if (rule.type == KeyType::text_list) return help + "; may be repeated";
  const std::string fallback = default_text(rule);
  return fallback.empty() || fallback == "false" ? help : help + " [" + fallback + "]";
}

std::vector<AgentFlag> make_flags() {
  std::vector<AgentFlag> flags = {
      {"config-dir", config_dir, "",
       "directory with .json and .hcl files, read in alphabetical order"},
      {"config-file", config_file, "", "configuration file or directory; may be repeated"},
      {"config-format", config_format, "",
       "format of all files regardless of their extension: hcl or json"},
      {"dev", dev, "", "run a development server with a temporary data directory"},
      {"hcl", config_text, "", "configuration in HCL or JSON; may be repeated"},
  };
  for (const KeyRule& rule : key_rules()) {
    if (rule.flag.empty()) continue;
    const AgentFlagKind kind = rule.type == KeyType::boolean    ? toggle
                               : rule.type == KeyType::text_map ? node_meta
                                                                : setting;
    flags.push_back({rule.flag, kind, rule.path, flag_help(rule)});
  }
  std::ranges::sort(flags, {}, &AgentFlag::name);
  return flags;
}

}  // namespace

std::span<const AgentFlag> agent_flags() {
  static const std::vector<AgentFlag> flags = make_flags();
  return flags;
}

const AgentFlag* find_agent_flag(std::string_view name) {
  const auto at = std::ranges::find(agent_flags(), name, &AgentFlag::name);
  return at == agent_flags().end() ? nullptr : &*at;
}

Result<void> apply_flag(const AgentFlag& flag, const std::string& value, Settings& settings) {
  const std::string source = "flag -" + std::string(flag.name);
  if (flag.kind != node_meta) return settings.set_text(flag.path, value, source);
  const auto colon = value.find(':');
  if (colon == std::string::npos || colon == 0) {
    return fail(ErrorCode::bad_request, source + ": must be key:value, not \"" + value + "\"");
  }
  settings.set_pair(flag.path, value.substr(0, colon), value.substr(colon + 1), source);
  return {};
}

}  // namespace conclave::cli
