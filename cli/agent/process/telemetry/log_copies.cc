#include "cli/agent/process/telemetry/log_copies.h"

#include <syslog.h>
#include <unistd.h>
#include <memory>
#include <tuple>

#include "base/run/log_file.h"

namespace conclave::cli {
namespace {

/// As in Consul, by LogLevel.
constexpr int syslog_priorities[] = {LOG_DEBUG, LOG_INFO, LOG_NOTICE, LOG_WARNING, LOG_ERR};

LogCopy copy_to_syslog(int facility) {
  // Filters that were written for Consul know this name.
  ::openlog("consul", LOG_PID, facility);
  return [](LogLevel level, std::string_view line) {
    ::syslog(syslog_priorities[std::to_underlying(level)], "%.*s",
             static_cast<int>(line.size() - 1), line.data());
  };
}

LogCopy copy_to_file(const LogFileOptions& options, bool json) {
  const auto file = std::make_shared<LogFile>(options, system_clock());
  return [file, json, is_failing = false](LogLevel, std::string_view line) mutable {
    const Result<void> written = file->append(line);
    if (std::exchange(is_failing, !written) || written) return;
    // This is the log's own thread, which must not queue lines while the log is being stopped.
    const std::string complaint =
        format_log_line(system_clock().wall_now(), LogLevel::error, "agent",
                        "log_file: " + written.error().message, json);
    std::ignore = write_all(STDOUT_FILENO, complaint, "standard output");
  };
}

}  // namespace

std::vector<LogCopy> log_copies(const AgentConfig& config) {
  std::vector<LogCopy> copies;
  if (!config.log_file.path.empty())
    copies.push_back(copy_to_file(config.log_file, config.log_json));
  if (config.syslog_facility) copies.push_back(copy_to_syslog(*config.syslog_facility));
  return copies;
}

}  // namespace conclave::cli
