#pragma once

/// A copy of the log in a file, rotated as Consul rotates it: the current file has the configured
/// name, and gets the time in its name (rotated_files.h) when it is full or old.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/run/clock.h"
#include "base/run/file.h"
#include "base/run/options.h"

namespace conclave {

/// One thread at a time; it blocks.
class LogFile {
 public:
  LogFile(LogFileOptions options, const Clock& clock);

  /// Opens the file unless it is open. Creates its directory if need be.
  Result<void> open();
  /// Appends a whole line or nothing. Reopens the file if another program, such as logrotate, has
  /// renamed or removed it.
  Result<void> append(std::string_view line);

 private:
  Result<void> rotate();

  const LogFileOptions options_;
  const Clock& clock_;
  std::string directory_;
  std::string name_;
  std::string path_;
  Descriptor file_;
  Nanos begun_{};  ///< Unix time.
};

}  // namespace conclave
