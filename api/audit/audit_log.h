#pragma once

/// The audit log: lines of JSON, written to every sink by a thread of its own. Nobody who adds a
/// line waits for a disk or a network, unless a sink is enforced: then an answer is given only
/// after its line has been written. While an enforced sink cannot be written, obstacle() says why,
/// and nothing may be done that would have to be recorded.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/audit/entry.h"
#include "api/audit/options.h"
#include "base/core/result.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"

namespace conclave::api {

class AuditWriter;

class AuditLog {
 public:
  /// nullptr: the options name no sink. Errors name the sink, and what to do. `metrics` outlives
  /// the log.
  static Result<std::unique_ptr<AuditLog>> open(const AuditOptions& options, Metrics& metrics);
  /// Writes out what is waiting, if it can be written now.
  ~AuditLog();
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  /// The log that is open in this process; nullptr: there is none. Every router of the process
  /// writes to it, and is made after it.
  static AuditLog* of_process();

  /// A sentence for the client whose request is refused; nullopt: go on. Any thread.
  std::optional<std::string> obstacle() const;
  /// `line` has its end. Any thread; never waits.
  void add(const std::string& line);
  /// The same; returns when no enforced sink has it still to write, or one cannot. Any loop.
  Task<void> add_and_wait(std::string line);

 private:
  explicit AuditLog(std::vector<std::unique_ptr<AuditWriter>> writers);

  const std::vector<std::unique_ptr<AuditWriter>> writers_;
};

}  // namespace conclave::api
