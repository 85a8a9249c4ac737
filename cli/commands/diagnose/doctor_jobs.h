#pragma once

/// What `conclave doctor` says about the background jobs of the nodes that it queried. Does no I/O.

#include <vector>

#include "cli/commands/diagnose/doctor_rules.h"

namespace conclave::cli {

/// Reports each job that has failed for a minute. Without a leader it reports none, because many
/// jobs then fail for that one reason.
std::vector<Finding> job_findings(const DoctorFacts& facts);

}  // namespace conclave::cli
