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

/// Returns, for each node with an expired or expiring certificate, the one that expires first.
std::vector<CertificateExpiry> expiring_certificates(const DoctorFacts& facts);

}  // namespace conclave::cli
