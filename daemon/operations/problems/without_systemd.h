#pragma once

/// The rules' commands assume the packaged units. A node that was set up with `-dir` has none.

#include "api/model/problem.h"
#include "daemon/operations/problems/facts.h"

namespace conclave::daemon::problems {

/// Rewrites the problem's command if its node has no unit. A node that has sent no facts is assumed
/// to be set up like the examining one.
void advise_without_systemd(api::Problem& problem, const Facts& facts);

}  // namespace conclave::daemon::problems
