#pragma once

/// Access control as the configuration describes it: the acl.* keys.

#include <cstdint>
#include <map>
#include <string>

#include "base/core/duration.h"

namespace conclave::agent {

/// What an agent needs a token of its own for; acl.tokens.*.
enum class TokenUse : std::uint8_t {
  initial_management,  ///< The first token of a new cluster, which may do everything.
  standard,            ///< `default`: requests without a token.
  agent,               ///< What the agent itself writes and reads, such as its node.
  agent_recovery,      ///< The agent's own endpoints while no server can be reached.
  dns,
  replication,
  config_files,  ///< Services and checks of configuration files that have none.
  /// Given to this node by its cluster: for its node, and for services that were here before there
  /// was access control. Clients never get it.
  own,
};

/// Secrets by what they are for. Those that are not set are absent.
using Secrets = std::map<TokenUse, std::string>;

/// What is allowed while no server can say what a token grants.
enum class DownPolicy : std::uint8_t {
  allow,
  deny,
  extend_cache,  ///< What it granted before.
  async_cache    ///< The same; and servers are asked again behind the caller's back.
};

struct AccessOptions {
  bool enabled = false;
  bool allow_by_default = true;  ///< default_policy
  bool key_list_policy = false;
  DownPolicy down = DownPolicy::extend_cache;
  Nanos token_ttl{std::chrono::seconds(30)};
  bool token_persistence = false;
  Secrets tokens;
};

}  // namespace conclave::agent
