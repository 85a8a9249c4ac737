#pragma once

/// Online rotation of the cluster's CA. In each of three phases every node renews its certificate
/// and receives the list of trusted CAs. The next phase begins only when all live nodes have
/// presented their new certificate, so any two of them trust each other at all times.

#include <string_view>

#include "api/model/security.h"
#include "base/core/result.h"
#include "base/run/seal.h"

namespace conclave::daemon {

std::string_view phase_text(api::RotationPhase phase);
api::RotationPhase phase_after(api::RotationPhase phase);

/// Advances `security` to the next phase. `seal` must already have the key for the new CA.
Result<void> advance_rotation(api::ClusterSecurity& security, Seal& seal,
                              const std::string& datacenter, Nanos unix_now);

}  // namespace conclave::daemon
