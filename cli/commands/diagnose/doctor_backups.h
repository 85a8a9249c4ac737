#pragma once

/// What `conclave doctor` says about backups and replica verification. Does no I/O.

#include <string>
#include <vector>

#include "api/model/backup.h"
#include "api/model/verification.h"
#include "cli/commands/diagnose/doctor_rules.h"

namespace conclave::cli {

/// Backups that are off are not a finding: the operator may save snapshots in another way.
std::vector<Finding> backup_findings(const api::BackupReport& report);
std::vector<Finding> verification_findings(const api::VerificationReport& report);

/// The lines that follow the findings, whether or not there is a problem.
std::string backup_line(const api::BackupReport& report);
std::string verification_line(const api::VerificationReport& report);

}  // namespace conclave::cli
