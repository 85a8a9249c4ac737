#pragma once

/// What `conclave doctor` says about other datacenters and read replicas. Does no I/O.

#include <vector>

#include "cli/commands/diagnose/doctor_rules.h"

namespace conclave::cli {

std::vector<Finding> datacenter_findings(const DoctorFacts& facts);

}  // namespace conclave::cli
