#pragma once

/// Leads a cluster from step to step while it is closed or opened again (api/model/security.h).

#include <string>

#include "api/model/security.h"
#include "api/model/security_report.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "cli/commands/client_flags.h"

namespace conclave::cli {

/// GET /v1/operator/security. ErrorCode::denied if asking again is of no use.
Result<api::SecurityReport> read_security_report(const AgentClient& client);
/// The step that all nodes are told to take.
Result<api::SecurityStep> step_of(const api::SecurityReport& report);

/// Nodes that a change would have to wait for, "host-7 (failed)": "" = none.
std::string who_is_missing(const api::SecurityReport& report);
/// Nodes that have not taken the present step, with their reasons; "" = all have.
std::string who_is_behind(const api::SecurityReport& report);

/// Has the cluster take the next step on its way to `target`, which is one away, and returns when
/// every living node has. Asks again while servers cannot be reached. The error after `patience`
/// says what was waited for.
Result<void> take_step(const AgentClient& client, api::SecurityStep target, Nanos patience);

}  // namespace conclave::cli
