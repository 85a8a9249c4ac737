#pragma once

/// Where lines of the audit log go. Each sink belongs to one thread, which it may block.

#include <memory>
#include <string>
#include <string_view>

#include "api/audit/options.h"
#include "base/core/duration.h"
#include "base/core/result.h"

namespace conclave::api {

class AuditSink {
 public:
  virtual ~AuditSink() = default;
  /// Whole lines: all of them are written, or none and the caller tries again. With
  /// ErrorCode::too_large it tries fewer.
  virtual Result<void> write(std::string_view lines) = 0;
};

/// What the options describe. Errors name the path and what to do; nothing is sent yet.
Result<std::unique_ptr<AuditSink>> open_audit_sink(const AuditSinkOptions& options);

/// Begins a file at once, and makes its directory.
Result<std::unique_ptr<AuditSink>> open_file_sink(const AuditSinkOptions& options);
/// "audit-1767225600000000000.json" of "audit.json": Unix time in nanoseconds.
std::string audit_file_name(std::string_view name, Nanos begun);
/// When `file` was begun; 0: it is none of the files that `name` stands for.
Nanos audit_file_begun(std::string_view name, std::string_view file);

/// Speaks journald's own protocol to the datagram socket at that path.
std::unique_ptr<AuditSink> make_journal_sink(std::string socket);

/// Posts lines, many at a time, as application/x-ndjson. What is answered with a 2xx is written.
std::unique_ptr<AuditSink> make_http_sink(const AuditSinkOptions& options);

}  // namespace conclave::api
