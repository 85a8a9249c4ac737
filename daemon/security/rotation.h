#pragma once

/// Replacing the cluster's CA while it serves. In each of three phases every node renews its
/// certificate, and gets the list of trusted CAs with it. The next phase begins only when all
/// living nodes have shown their new certificate, so any two of them accept each other at all
/// times.

#include <string_view>

#include "api/model/security.h"
#include "base/core/result.h"
#include "base/run/seal.h"

namespace conclave::daemon {

std::string_view phase_text(api::RotationPhase phase);
api::RotationPhase phase_after(api::RotationPhase phase);

/// Takes `security` to the next phase. `seal` already has the key that is to seal the new CA.
Result<void> advance_rotation(api::ClusterSecurity& security, Seal& seal,
                              const std::string& datacenter, Nanos unix_now);

}  // namespace conclave::daemon
