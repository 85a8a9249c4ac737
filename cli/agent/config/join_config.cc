#include <fmt/format.h>

#include "base/core/host_port.h"
#include "base/core/printable.h"
#include "cli/agent/config/address_templates.h"
#include "cli/agent/config/load_steps.h"
#include "cli/agent/discover/source.h"

namespace conclave::cli {
namespace {

constexpr std::int64_t usual_wan_port = 8302;

void ignore_setting(Settings& settings, std::string_view path, const std::string& why) {
  settings.warn(fmt::format("{} is ignored: {}", settings.place_of(path), why));
}

void fill_wan_address(Settings& settings, std::string_view path, std::string& out) {
  std::string text = settings.text(path).value_or("");
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (text.empty() || (path != "serf_wan" && (text == "0.0.0.0" || text == "::"))) return;
  if (!is_ip_address(text)) {
    return ignore_setting(settings, path, in_quotes(text) + " is not an IP address");
  }
  out = std::move(text);
}

Result<void> add_wan_entry(const std::string& entry, AgentConfig& config) {
  if (discover::is_source(entry)) {
    CONCLAVE_TRY_ASSIGN(auto source, discover::parse_source(entry));
    config.wan.join_sources.push_back(std::move(source));
    return {};
  }
  CONCLAVE_TRY_ASSIGN(auto address, join_address(entry, usual_wan_port));
  config.wan.join.push_back(std::move(address));
  return {};
}

void fill_read_replica(Settings& settings, AgentConfig& config) {
  const char* path = settings.has("read_replica") ? "read_replica" : "non_voting_server";
  if (!settings.boolean(path).value_or(false)) return;
  if (!config.server) return ignore_setting(settings, path, "this agent is not a server");
  if (config.bootstrap) return ignore_setting(settings, path, "a server that bootstraps must vote");
  config.read_replica = true;
  config.bootstrap_expect = 0;  // It joins the cluster that the others have founded.
}

}  // namespace

Result<void> fill_join_sources(Settings& settings, AgentConfig& config) {
  const std::string place = settings.place_of("retry_join");
  std::optional<Error> lacking;
  for (std::string& entry : std::exchange(config.retry_join, {})) {
    if (!discover::is_source(entry)) {
      config.retry_join.push_back(std::move(entry));
    } else if (auto source = discover::parse_source(entry)) {
      config.join_sources.push_back(std::move(*source));
    } else if (source.error().code == ErrorCode::unavailable) {
      lacking = source.error();
      settings.warn(fmt::format("{}: an entry is ignored: {}", place, lacking->message));
    } else {
      return fail(place, source.error());
    }
  }
  const bool can_join = !config.retry_join.empty() || !config.join_sources.empty() ||
                        !config.start_join.empty() || !config.join_token.empty();
  if (lacking && !can_join) return refuse(place + ": " + lacking->message);
  return {};
}

void fill_wan(Settings& settings, const sockaddr::Interfaces& interfaces, AgentConfig& config) {
  WanConfig& wan = config.wan;
  for (const char* path :
       {"advertise_addr_wan_ipv6", "advertise_addr_wan_ipv4", "advertise_addr_wan"}) {
    fill_wan_address(settings, path, wan.advertise_addr);
  }
  fill_wan_address(settings, "serf_wan", wan.bind_addr);
  for (const char* path : {"start_join_wan", "retry_join_wan"}) {
    TextList entries = settings.text_list(path);
    if (!entries.empty() && !config.server) {
      ignore_setting(settings, path, "only servers link datacenters");
    } else if (const auto expanded = expand_list(path, interfaces, settings, entries); !expanded) {
      ignore_setting(settings, path, expanded.error().message);
    } else {
      for (const std::string& entry : entries) {
        const auto added = add_wan_entry(entry, config);
        if (!added) {
          settings.warn(fmt::format("{}: an entry is ignored: {}", settings.place_of(path),
                                    added.error().message));
        }
      }
    }
  }
  const auto interval = settings.duration("retry_interval_wan");
  if (interval && interval->value_or(wan.retry_interval) > Nanos{}) {
    wan.retry_interval = interval->value_or(wan.retry_interval);
  } else {
    ignore_setting(settings, "retry_interval_wan", "it must be a positive duration");
  }
  wan.retry_max = settings.integer("retry_max_wan").value_or(0);
  fill_read_replica(settings, config);
}

}  // namespace conclave::cli
