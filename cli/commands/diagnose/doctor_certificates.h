#pragma once

/// Selects the certificates that `conclave doctor` warns about. Does no I/O.

#include <cstdint>
#include <string>
#include <vector>

#include "cli/commands/diagnose/doctor_rules.h"

namespace conclave::cli {

enum class CertificateTrouble : std::uint8_t {
  expired,
  not_renewed,  ///< Issued by the cluster, and overdue for renewal.
  to_replace,   ///< Issued by the operator, so it must be replaced by hand.
};

struct CertificateExpiry {
  std::string node;
  Nanos left{};
  CertificateTrouble trouble = CertificateTrouble::expired;
};

/// Returns the earliest-expiring certificate of each node that has an expired or expiring one.
std::vector<CertificateExpiry> expiring_certificates(const DoctorFacts& facts);

}  // namespace conclave::cli
