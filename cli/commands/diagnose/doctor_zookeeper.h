#pragma once

/// What `conclave doctor` says about the ZooKeeper port. Does no I/O.

#include <vector>

#include "cli/commands/diagnose/doctor_rules.h"

namespace conclave::cli {

/// Returns nothing if the protocol is not in use.
std::vector<Finding> zookeeper_findings(const DoctorFacts& facts);

}  // namespace conclave::cli
