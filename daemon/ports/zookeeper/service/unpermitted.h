#pragma once

/// Finds the clients that have no permission if the default policy is deny, whatever it is now.

#include <vector>

#include "api/model/clients.h"
#include "daemon/core/request/context.h"

namespace conclave::daemon::zookeeper {

/// Those connected to this server's ZooKeeper and etcd ports (daemon/core/request/port_clients.h).
Task<std::vector<api::UnpermittedClient>> find_unpermitted_clients(AccessContext* context);

}  // namespace conclave::daemon::zookeeper
