#pragma once

/// What `conclave import` checks before it writes: the keyspace's content, limits and free space.

#include "api/etcd/moving.h"
#include "daemon/ports/etcd/service/keyspace.h"

namespace conclave::daemon::etcd {

Task<GrpcResult<ImportStatus>> import_status(Keyspace* keyspace, const Client* client,
                                             EmptyMessage request);

}  // namespace conclave::daemon::etcd
