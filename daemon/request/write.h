#pragma once

/// The protocol-independent write path.

#include <string>

#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/command/command.h"
#include "daemon/replica/replica.h"
#include "daemon/request/context.h"
#include "daemon/request/requester.h"

namespace conclave::daemon {

/// Commits the command and returns its outcome. A failed condition is not an error but an Outcome
/// with done == false. A command that needs a higher feature level waits a few seconds for it.
/// Errors, besides those of Replica::propose():
///
///   - denied: the requester lacks a permission (command_permissions.h);
///   - too_large: the command exceeds a limit (size_limits.h);
///   - conflict: the lock in Command::lock is lost;
///   - failed: the state machine rejected the command; the error has its message.
Task<Result<Outcome>> commit(AccessContext* context, const Requester* requester, Command command);

/// Like commit(), but without size limits. Used by undo, which restores previously stored values.
Task<Result<Outcome>> commit_any_size(AccessContext* context, const Requester* requester,
                                      Command command);
/// Like commit(), for an agent's writes about its own node, which must apply in the order sent.
Task<Result<Outcome>> commit_in_order(AccessContext* context, const Requester* requester,
                                      Command command, AgentWrite place);

/// Commits a command that the caller has already authorized (daemon/acl/acl_view.h).
Task<Result<Outcome>> commit_decided(AccessContext* context, const Requester* requester,
                                     Command command);

/// Commits a command on the server's own behalf, without authorization.
Task<Result<Outcome>> commit_as_server(AccessContext* context, Command command);

/// Returns an error message if the catalog has this node name under another node ID, else "". An
/// agent that was offline may not know yet that its name has been taken.
Task<std::string> name_conflict(AccessContext* context, const Requester* requester,
                                std::string name, std::string id);

/// A request ID for a command that the server may have to retry on its own.
std::string server_request_id();

/// Irreversibly raises the cluster to the highest feature level. The caller must have checked the
/// requester's permission.
Task<Result<void>> raise_feature_level(AccessContext* context);

}  // namespace conclave::daemon
