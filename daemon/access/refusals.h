#pragma once

/// The log and the node protocol carry a refusal as text, and released versions fix those texts.
/// This is the one place that recognises them.

#include <string_view>

#include "base/core/result.h"

namespace conclave::daemon {

/// For Outcome::error, TxnError::what, and the leader's refusal to propose.
Reason reason_of_refusal(std::string_view text);

}  // namespace conclave::daemon
