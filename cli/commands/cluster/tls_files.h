#pragma once

/// Files of `conclave tls`: names, and keys that only their owner may read.

#include <cstdint>
#include <optional>
#include <string>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/net/tls/certificates.h"
#include "cli/commands/flags.h"

namespace conclave::cli {

struct TlsFileNames {
  std::string certificate;
  std::string key;
};

/// Writes both files, which must not exist, and says so on `out`.
Result<void> save(const CertifiedKey& made, const TlsFileNames& names, std::ostream& out);

/// The value of -days.
Result<Nanos> read_days(const ParsedFlags& flags, std::uint64_t otherwise);

}  // namespace conclave::cli
