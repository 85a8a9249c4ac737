#pragma once

/// Audit log settings: the configuration key `audit`.

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/duration.h"

namespace conclave::api {

enum class AuditSinkType : std::uint8_t { file, journald, http };

/// One destination of the audit log; every sink receives every line.
struct AuditSinkOptions {
  std::string name;  ///< Used in error and log messages.
  AuditSinkType type = AuditSinkType::file;
  /// If true, requests that must be audited are refused while this sink cannot be written.
  bool enforced = false;

  /// Path of the log files. Each file's creation time is inserted before the extension: audit.json
  /// becomes audit-1767225600000000000.json.
  std::string path;
  std::uint32_t mode = 0600;
  std::uint64_t rotate_bytes = 24ull << 20;  ///< 0 = no rotation by size.
  Nanos rotate_duration{};                   ///< 0 = no rotation by age.
  std::int64_t rotate_max_files = 0;         ///< Rotated files to keep; 0 = all, -1 = none.

  std::string url;            ///< The URL that an HTTP sink posts to.
  std::string authorization;  ///< Value of the Authorization header, a secret; "" = none.
};

struct AuditOptions {
  std::vector<AuditSinkOptions> sinks;  ///< Empty = no audit log.
};

}  // namespace conclave::api
