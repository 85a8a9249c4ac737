#pragma once

/// For those who follow everything that changes (daemon/stream): when there is something new in the
/// changes table, and what of it a requester may see. Loop of the context.

#include <functional>
#include <string_view>

#include "base/core/result.h"
#include "daemon/access/context.h"
#include "daemon/access/requester.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

/// `told` is called after each batch of commands that was applied. Replaces an earlier one.
void on_changes(AccessContext& context, std::function<void()> told);

/// Whether somebody may see an object that is or was this row of the state. `node`: he has to see
/// that node, too; "" = none. An empty row, of which nothing is known, is seen by those who may see
/// everything.
using MaySee = FunctionRef<bool(std::string_view key, std::string_view row, std::string_view node)>;

/// Calls `look` with what the requester may see now. ErrorCode::denied if his token is gone.
Result<void> look_as(AccessContext& context, const Requester& requester,
                     FunctionRef<void(MaySee may_see)> look);

}  // namespace conclave::daemon
