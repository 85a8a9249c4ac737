#pragma once

/// Cluster-wide information, read from this server's local state. Functions that take no requester
/// return public information and need no permission.

#include <cstdint>
#include <string>

#include "api/model/autopilot.h"
#include "api/model/history.h"
#include "api/model/verification.h"
#include "base/core/result.h"
#include "daemon/core/read/usage_read.h"
#include "daemon/core/request/authorization/restored_access.h"
#include "daemon/core/request/context.h"
#include "daemon/core/request/requester.h"

namespace conclave::daemon {

std::uint64_t current_revision(const AccessContext& context);
std::uint64_t current_feature_level(const AccessContext& context);

bool has_ca_root(const AccessContext& context);
/// The CAs for node certificates as PEM, signing CA first; "" if the cluster is not secured.
std::string node_ca_bundle(const AccessContext& context);

// These need `operator:read`.
Result<api::AutopilotConfig> read_autopilot_config(AccessContext& context,
                                                   const Requester& requester);
Result<api::HistoryConfig> read_history_config(AccessContext& context, const Requester& requester);
Result<api::VerificationState> read_verification_state(AccessContext& context,
                                                       const Requester& requester);
Result<UsageRead> read_cluster_usage(AccessContext& context, const Requester& requester);

/// The parts of the current cluster that a restore preserves. Needs `acl:write`.
Result<RestoreTarget> read_restore_target(AccessContext& context, const Requester& requester);

/// The Unix time at which the period of the job's last run begins; 0 if there is no such job, or
/// the requester may not read it.
std::uint64_t last_period_ms(AccessContext& context, const Requester& requester,
                             const std::string& job);

}  // namespace conclave::daemon
