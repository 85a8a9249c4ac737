#pragma once

/// Which certificates `conclave doctor` warns of. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include "cli/commands/diagnose/doctor_rules.h"

namespace conclave::cli {

enum class CertificateTrouble : std::uint8_t {
  ended,
  not_renewed,  ///< The cluster has issued it, and should have renewed it by now.
  to_replace,   ///< The operator has issued it.
};

struct CertificateEnd {
  std::string node;
  Nanos left{};
  CertificateTrouble trouble = CertificateTrouble::ended;
};

/// For each node that has any, the one that ends first.
std::vector<CertificateEnd> certificates_that_end(const DoctorFacts& facts);

}  // namespace conclave::cli
