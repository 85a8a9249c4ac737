#pragma once

/// The flags of `conclave agent`, which are all of Consul's, each with its configuration key. The
/// type of a flag, and whether it is supported, follow from the key (cli/agent/config/keys.h).

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "cli/agent/config/settings.h"

namespace conclave::cli {

enum class AgentFlagKind : std::uint8_t {
  setting,    ///< Sets `path`; may be repeated if the key is a list.
  toggle,     ///< Without a value, or with =true or =false.
  node_meta,  ///< key:value.
  config_file,
  config_dir,
  config_format,
  config_text,  ///< -hcl: configuration on the command line.
  dev,
};

struct AgentFlag {
  std::string_view name;  ///< Without dashes.
  AgentFlagKind kind;
  std::string_view path;  ///< The key, such as "ports.http"; "" for special flags.
  std::string help;
};

/// All flags, sorted by name.
std::span<const AgentFlag> agent_flags();
const AgentFlag* find_agent_flag(std::string_view name);

/// A flag on the command line.
struct GivenFlag {
  std::string name;
  std::string value;
};

/// Applies a flag of kind setting, toggle or node_meta.
Result<void> apply_flag(const AgentFlag& flag, const std::string& value, Settings& settings);

}  // namespace conclave::cli
