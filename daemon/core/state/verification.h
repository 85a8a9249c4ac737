#pragma once

/// The single row of the table `verification`.

#include "api/model/verification.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// All zero until the first ChangeVerification.
api::VerificationState read_verification(const ReadRows& rows);

}  // namespace conclave::daemon
