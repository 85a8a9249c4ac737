#pragma once

/// Hooks for the change stream (daemon/services/stream): notification of new rows in the changes
/// table, and ACL filtering for them. Use on the context's loop.

#include <functional>
#include <string_view>

#include "base/core/result.h"
#include "daemon/core/request/context.h"
#include "daemon/core/request/requester.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// Calls `callback` after each applied batch of commands. Replaces the previous callback.
void on_changes(AccessContext& context, std::function<void()> callback);

/// Whether the requester may read the object that is or was stored in this row. If `node` is not
/// empty, the requester also needs read permission on that node. An empty row (an unknown object)
/// is visible only to a token that may read everything.
using MaySee = FunctionRef<bool(std::string_view key, std::string_view row, std::string_view node)>;

/// Calls `use` with a filter for the requester's current permissions. Fails with ErrorCode::denied
/// if the token no longer exists.
Result<void> with_read_filter(AccessContext& context, const Requester& requester,
                              FunctionRef<void(MaySee may_see)> use);

}  // namespace conclave::daemon
