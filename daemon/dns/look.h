#pragma once

/// Looks up a subject of DNS (agent/dns/directory.h) in what somebody may see of a server's state.

#include <string>
#include <string_view>

#include "agent/dns/directory.h"
#include "base/core/rng.h"
#include "daemon/access/authorization/permitted_rows.h"

namespace conclave::daemon {

/// `agent_node`: the node that "_agent" stands for in prepared queries.
dns::Finding look_up(const PermittedRows& rows, const dns::Subject& subject,
                     std::string_view agent_node, Rng& rng);

}  // namespace conclave::daemon
