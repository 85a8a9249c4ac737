#pragma once

/// Admits the requests that can stay open: blocking queries, streams, and waits for locks or tasks.
/// The router does so for every route, on agents and servers alike.

#include <memory>
#include <string>

#include "api/http/message.h"
#include "base/core/result.h"
#include "base/run/sharing/pool.h"

namespace conclave::api {

class RouteRow;  ///< routes.h

bool may_stay_open(const Request& request, const RouteRow& row);
/// The claim of such a request to a slot. Locks are urgent, so that a client can take one although
/// it leaks watches.
SlotClaim claim_of(const RouteRow& row);
/// The pool for those that an agent forwards. The agent enforces it, and its server only counts.
Pool open_calls_pool(std::string agent = {});

/// Whether this is a short request, and no renewal, on a connection that has lost its slot.
bool lacks_place(const Request& request, const RouteRow& row);

/// Checks that the connection has room in its pools, and the client in the memory budget. Returns
/// what must live as long as the request is open, or nullptr if it cannot stay open. Fails with
/// ErrorCode::too_many, but never for a renewal or for a node's own request.
Result<std::shared_ptr<void>> reserve_room(const Request& request, const RouteRow& row);

}  // namespace conclave::api
