#pragma once

/// The log: lines as Consul writes them, `2026-01-01T00:00:00.000Z [INFO] agent: Synced node info`,
/// so that existing scripts which search the log keep working. spdlog's asynchronous writer does
/// the work; lines that do not fit into its bounded queue are dropped and counted.

#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/duration.h"
#include "base/core/result.h"

namespace conclave {

enum class LogLevel { trace, debug, info, warn, error };

/// "trace|debug|info|warn|err|error" without regard to case.
Result<LogLevel> parse_log_level(std::string_view text);

/// Starts the writer, to standard output as Consul does; before that, and after stop_log(), lines
/// go straight to standard error. `json`: one JSON object a line.
void start_log(LogLevel level, bool json);
/// Gets each line, line end included, on the writer's thread.
using LogCopy = std::function<void(LogLevel level, std::string_view line)>;
/// Until stop_log(), lines also go to `copies`. Call it before start_log().
void copy_log_to(std::vector<LogCopy> copies);

/// Writes out what is queued and stops the writer.
void stop_log();
void set_log_level(LogLevel level);
bool log_enabled(LogLevel level);
/// `component` is the lower-case word before the colon: agent, raft, store, http, check, ...
/// Any thread; never waits for the disk or the terminal once the writer runs.
void write_log(LogLevel level, std::string_view component, std::string_view line);
/// Lines lost because the queue (8,192 lines) was full; the oldest are dropped first.
std::uint64_t dropped_log_lines();

/// One line as it is written, line end included. Control characters are escaped, so that nothing a
/// client sends can pass for a separate line. `wall`: Unix time.
std::string format_log_line(Nanos wall, LogLevel level, std::string_view component,
                            std::string_view line, bool json);

template <class... Args>
void log(LogLevel level, std::string_view component, fmt::format_string<Args...> format,
         Args&&... args) {
  if (log_enabled(level)) {
    write_log(level, component, fmt::format(format, std::forward<Args>(args)...));
  }
}

template <class... Args>
void log_debug(std::string_view component, fmt::format_string<Args...> format, Args&&... args) {
  log(LogLevel::debug, component, format, std::forward<Args>(args)...);
}
template <class... Args>
void log_info(std::string_view component, fmt::format_string<Args...> format, Args&&... args) {
  log(LogLevel::info, component, format, std::forward<Args>(args)...);
}
template <class... Args>
void log_warn(std::string_view component, fmt::format_string<Args...> format, Args&&... args) {
  log(LogLevel::warn, component, format, std::forward<Args>(args)...);
}
template <class... Args>
void log_error(std::string_view component, fmt::format_string<Args...> format, Args&&... args) {
  log(LogLevel::error, component, format, std::forward<Args>(args)...);
}

/// Ends the process because of an external fault: a failed sync or commit, a full disk, a corrupt
/// page. Writes one sentence to the log and to standard error and exits with code 1. For mistakes
/// in the program use an assertion, which leaves a core dump.
[[noreturn]] void die(std::string_view component, std::string_view sentence);

}  // namespace conclave
