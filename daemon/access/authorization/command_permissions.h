#pragma once

/// Who may do what a command does, which write.h asks before it proposes one; and what the audit
/// log says of it (audited_changes.cc).

#include <optional>
#include <vector>

#include "api/acl/grant.h"
#include "base/core/result.h"
#include "daemon/access/context.h"
#include "daemon/access/requester.h"
#include "daemon/command/command.h"

namespace conclave::daemon {

/// The answer to a requester who may not do it: an Error, or of a transaction the outcome with an
/// error for each operation. nullopt: he may.
std::optional<Result<Outcome>> refuse_command(AccessContext& context, const Requester& requester,
                                              const Command& command);

/// What of a transaction may not be done, by operation.
std::vector<TxnError> permission_errors(AccessContext& context, const api::Grant& grant,
                                        const Txn& txn);

/// Takes out of a transaction's results what may not be seen. True if there was something.
bool hide_results(const api::Grant& grant, Outcome& outcome);

// For the audit log; nothing without one.
/// Before it is known whether the requester may do it.
void note_changes(const Requester& requester, const CommandBody& body);
/// He may not do it.
void note_refusal(const Requester& requester);
/// The revision that the command made, if it did anything.
void note_outcome(const Requester& requester, const Result<Outcome>& outcome);

}  // namespace conclave::daemon
