#pragma once

/// Gets this node a certificate when it has none that is good: by a join token, by the one that it
/// had until lately, or by `auto_encrypt`. What it gets is kept as what a running node is told
/// (node_security.h).

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/run/loop.h"
#include "cli/config/agent_config.h"
#include "cli/run/options.h"

namespace conclave::cli {

/// Before the parts of the process are built: if there is a join token that this node has not used
/// yet, it gets its certificate with it. Returns the addresses to join then, after the
/// configuration was read again; none without a token. Errors are shown to the user.
Result<TextList> join_by_token(const AgentConfig& config);

/// Asks one of these servers ("ip:port") for a certificate in the place of one that has ended.
Task<Result<void>> renew_ended(Loop& loop, const AgentConfig& config, const Identity& identity,
                               std::vector<std::string> servers);

/// With auto_encrypt.tls, before the parts of the process are built: gets this agent its first
/// certificate, however long that takes. `tell` is given what it waits for. False: it needs none.
/// Errors are shown to the user.
Result<bool> get_first_certificate(const AgentConfig& config,
                                   const std::function<void(const std::string&)>& tell);
/// Adds the cluster's authority to those that the operator has configured, and with
/// auto_encrypt.tls the certificate that this agent has got.
void use_own_certificate(AgentConfig& config, const std::string& data_dir);

}  // namespace conclave::cli
