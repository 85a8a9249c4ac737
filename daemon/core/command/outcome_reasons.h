#pragma once

/// Releases before 0.4.0 cannot decode an outcome that has a reason. Reasons are therefore left out
/// of the outcomes that are sent to them, and of stored outcomes, which all servers must agree on.

#include "base/core/reason_text.h"
#include "daemon/core/command/outcome.h"

namespace conclave::daemon {

inline Outcome without_reasons(Outcome outcome) {
  outcome.reason = Reason::none;
  for (TxnError& error : outcome.txn_errors) error.reason = Reason::none;
  return outcome;
}

inline Outcome with_reasons_from_text(Outcome outcome) {
  outcome.reason = reason_of_text(outcome.error);
  for (TxnError& error : outcome.txn_errors) error.reason = reason_of_text(error.what);
  return outcome;
}

}  // namespace conclave::daemon
