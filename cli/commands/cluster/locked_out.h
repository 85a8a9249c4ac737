#pragma once

/// What `cluster secure` says about the clients of the etcd and ZooKeeper ports.

#include <string>

#include "cli/commands/client_flags.h"

namespace conclave::cli {

/// Names the connected clients and the ZooKeeper identities that the last step would lock out, and
/// what helps them. It also says what could not be checked. "" if there is nothing to say.
std::string describe_locked_out(const AgentClient& client);

}  // namespace conclave::cli
