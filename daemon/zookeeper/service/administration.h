#pragma once

/// What operators change about the ZooKeeper tree: identities, and the whole tree by an import. All
/// need `acl:write`.

#include <string>

#include "api/zookeeper/import.h"
#include "api/zookeeper/reports.h"
#include "daemon/request/context.h"
#include "daemon/request/requester.h"
#include "daemon/tables/zookeeper/nodes.h"

namespace conclave::daemon::zookeeper {

Task<Result<void>> set_identity(AccessContext* context, const Requester* requester,
                                std::string name, IdentityRequest request);
/// ErrorCode::not_found if there is none.
Task<Result<void>> remove_identity(AccessContext* context, const Requester* requester,
                                   std::string name);

/// Compares the request with the state, and commits what differs.
Task<Result<ImportResponse>> import_part(AccessContext* context, const Requester* requester,
                                         ImportRequest request);

}  // namespace conclave::daemon::zookeeper
