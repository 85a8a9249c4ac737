#pragma once

/// Maps error texts to Reasons. The Raft log and the node protocol carry errors as text, and
/// released versions depend on the exact wording. This is the only place that matches on it.

#include <string_view>

#include "base/core/result.h"

namespace conclave::daemon {

/// For Outcome::error, TxnError::what, and the leader's refusal to propose.
Reason reason_of_refusal(std::string_view text);

}  // namespace conclave::daemon
