#include <fmt/format.h>
#include <syslog.h>
#include <algorithm>

#include "base/core/host_port.h"
#include "base/core/text.h"
#include "cli/agent/config/load_steps.h"

namespace conclave::cli {
namespace {

constexpr Nanos leave_drain_time_max = std::chrono::minutes(10);

constexpr std::pair<std::string_view, int> syslog_facilities[] = {
    {"kern", LOG_KERN},     {"user", LOG_USER},         {"mail", LOG_MAIL},
    {"daemon", LOG_DAEMON}, {"auth", LOG_AUTH},         {"syslog", LOG_SYSLOG},
    {"lpr", LOG_LPR},       {"news", LOG_NEWS},         {"uucp", LOG_UUCP},
    {"cron", LOG_CRON},     {"authpriv", LOG_AUTHPRIV}, {"ftp", LOG_FTP},
    {"local0", LOG_LOCAL0}, {"local1", LOG_LOCAL1},     {"local2", LOG_LOCAL2},
    {"local3", LOG_LOCAL3}, {"local4", LOG_LOCAL4},     {"local5", LOG_LOCAL5},
    {"local6", LOG_LOCAL6}, {"local7", LOG_LOCAL7},
};

void pass_over(Settings& settings, std::string_view path, std::string_view expected) {
  settings.warn(fmt::format("{} is ignored: it must be {}", settings.place_of(path), expected));
}

void fill_duration(Settings& settings, std::string_view path, Nanos most, Nanos& out) {
  const auto given = settings.duration(path);
  const Nanos value = given ? given->value_or(out) : Nanos{-1};
  if (value >= Nanos{} && value <= most) {
    out = value;
  } else if (most == Nanos::max()) {
    pass_over(settings, path, "a duration such as \"12h\"");
  } else {
    pass_over(settings, path, "a duration of at most " + format_duration(most));
  }
}

void fill_log_copies(Settings& settings, AgentConfig& config) {
  LogFileOptions& file = config.log_file;
  file.path = settings.text("log_file").value_or("");
  file.rotate_bytes = settings.integer("log_rotate_bytes").value_or(0);
  file.rotate_max_files = settings.integer("log_rotate_max_files").value_or(0);
  fill_duration(settings, "log_rotate_duration", Nanos::max(), file.rotate_duration);
  if (file.rotate_duration == Nanos{}) file.rotate_duration = LogFileOptions{}.rotate_duration;

  if (!settings.boolean("enable_syslog").value_or(false)) return;
  const std::string name = to_lower_ascii(settings.text("syslog_facility").value_or(""));
  config.syslog_facility = LOG_LOCAL0;
  for (const auto& [known, facility] : syslog_facilities) {
    if (name != known) continue;
    config.syslog_facility = facility;
    return;
  }
  if (!name.empty()) pass_over(settings, "syslog_facility", "a facility such as DAEMON or LOCAL0");
}

void add_statsd(Settings& settings, std::string_view path, StatsdOptions sink,
                AgentConfig& config) {
  sink.address = settings.text(path).value_or("");
  if (sink.address.empty()) return;
  if (sink.address.starts_with("udp://")) sink.address.erase(0, 6);
  if (sink.address.starts_with(':')) sink.address.insert(0, "127.0.0.1");  // As in Go.
  const auto target = split_host_port(sink.address);
  if (sink.address.starts_with("unix:///") ||
      (target && target->port != 0 && !is_misspelt_address(target->host))) {
    config.statsd.push_back(std::move(sink));
  } else {
    pass_over(settings, path, "host:port or unix:///path");
  }
}

}  // namespace

void fill_process(Settings& settings, AgentConfig& config) {
  fill_log_copies(settings, config);
  add_statsd(settings, "telemetry.statsd_address", {}, config);
  add_statsd(settings, "telemetry.dogstatsd_addr",
             {.is_dogstatsd = true, .tags = settings.text_list("telemetry.dogstatsd_tags")},
             config);
  fill_duration(settings, "performance.leave_drain_time", leave_drain_time_max,
                config.leave_drain_time);
}

}  // namespace conclave::cli
