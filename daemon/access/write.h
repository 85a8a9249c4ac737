#pragma once

/// How a write is committed for a requester, whatever the protocol.

#include <string>

#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/access/context.h"
#include "daemon/access/requester.h"
#include "daemon/command/command.h"
#include "daemon/replica/replica.h"

namespace conclave::daemon {

/// Commits the command, if the requester may do all of it (command_permissions.h; else
/// ErrorCode::denied), and returns its outcome. What the state machine refuses is an Error with
/// ErrorCode::failed and its text, or ErrorCode::conflict if Command::lock is lost; a condition
/// that did not hold is an Outcome with done == false. What needs a higher feature level than the
/// cluster has waits a few seconds for it. A command over a limit is ErrorCode::too_large
/// (size_limits.h). Otherwise as Replica::propose().
Task<Result<Outcome>> commit(AccessContext* context, const Requester* requester, Command command);

/// The same without the limits of size_limits.h, for an undo: its values were stored before.
Task<Result<Outcome>> commit_any_size(AccessContext* context, const Requester* requester,
                                      Command command);
/// The same for what an agent says about its node, in the order in which it said it.
Task<Result<Outcome>> commit_in_order(AccessContext* context, const Requester* requester,
                                      Command command, AgentWrite place);

/// For what the requester may do as others have found out (daemon/acl/acl_view.h).
Task<Result<Outcome>> commit_decided(AccessContext* context, const Requester* requester,
                                     Command command);

/// For what this server decides, whoever's request was the occasion.
Task<Result<Outcome>> commit_as_server(AccessContext* context, Command command);

/// Why the agent with that node id may say nothing about the node of that name, or "": the catalog
/// has another node under it. An agent that was away does not know yet that its name is taken.
Task<std::string> name_conflict(AccessContext* context, const Requester* requester,
                                std::string name, std::string id);

/// A request id for a command that the server itself may have to repeat without the requester.
std::string server_request_id();

/// Raises the cluster to the highest feature level, for good. The caller has checked that the
/// requester may do that.
Task<Result<void>> raise_feature_level(AccessContext* context);

}  // namespace conclave::daemon
