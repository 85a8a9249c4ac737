#pragma once

/// What `conclave doctor` says about the etcd API. Does no I/O.

#include <vector>

#include "api/etcd/reports.h"
#include "cli/commands/diagnose/doctor_rules.h"

namespace conclave::cli {

/// Returns nothing if the API is not in use.
std::vector<Finding> etcd_findings(const api::etcd::StatusReport& status);

}  // namespace conclave::cli
