#pragma once

/// Replaces templates such as `{{ GetPrivateIP }}` by addresses, in every key that holds addresses.
/// Pure.

#include <span>
#include <string_view>

#include "base/core/result.h"
#include "cli/agent/config/agent_config.h"
#include "cli/agent/config/settings.h"
#include "cli/agent/sockaddr/interfaces.h"

namespace conclave::cli {

enum class AddressCount : std::uint8_t {
  one,   ///< A template must yield exactly one.
  some,  ///< One or more, separated by spaces.
};

struct AddressKey {
  std::string_view path;
  AddressCount count;
};

std::span<const AddressKey> address_keys();

/// Errors contain the key, the template, the position in it, and the machine's interfaces.
Result<void> expand_addresses(const sockaddr::Interfaces& interfaces, Settings& settings);

/// The same for the list that is the value of `path`. Its templates may yield several addresses.
Result<void> expand_list(std::string_view path, const sockaddr::Interfaces& interfaces,
                         const Settings& settings, TextList& list);
/// The same for start_join and retry_join.
Result<void> expand_joins(const sockaddr::Interfaces& interfaces, const Settings& settings,
                          AgentConfig& config);

}  // namespace conclave::cli
