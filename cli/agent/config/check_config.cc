#include "cli/agent/config/load_steps.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "agent/rules/validate.h"
#include "api/rest/origins.h"
#include "base/core/host_port.h"
#include "base/core/text.h"
#include "base/core/uuid.h"

namespace conclave::cli {
namespace {

/// Nobody runs a larger quorum.
constexpr std::int64_t bootstrap_expect_max = 64;

Result<void> check_address(const std::string& address, const std::string& place) {
  if (!is_ip_address(address)) {
    return refuse(fmt::format("{}: \"{}\" is not an IP address", place, address));
  }
  return {};
}

Result<void> check_identity(const AgentConfig& config, const Settings& settings) {
  if (config.data_dir.empty() && !config.dev) {
    return refuse("data_dir cannot be empty: set -data-dir, or use -dev to try it out");
  }
  const bool name_ok = std::ranges::none_of(
      config.node_name, [](unsigned char c) { return std::iscntrl(c) != 0 || c == '/'; });
  if (config.node_name.empty() || config.node_name.size() > 255 || !name_ok) {
    return refuse(
        fmt::format("{}: a node name must have 1 to 255 printable characters and no slash",
                    settings.place_of("node_name")));
  }
  const bool datacenter_ok = std::ranges::all_of(config.datacenter, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '-';
  });
  if (config.datacenter.empty()) return refuse("datacenter cannot be empty");
  if (!datacenter_ok) {
    return refuse(fmt::format("{} may only contain \"a-z\", \"0-9\", \"_\" and \"-\", not \"{}\"",
                              settings.place_of("datacenter"), config.datacenter));
  }
  if (!config.node_id.empty() && !is_uuid(config.node_id)) {
    return refuse(fmt::format("{}: \"{}\" is not a valid UUID", settings.place_of("node_id"),
                              config.node_id));
  }
  constexpr std::array<std::string_view, 6> levels = {"trace", "debug", "info",
                                                      "warn",  "err",   "error"};
  if (std::ranges::find(levels, to_lower_ascii(config.log_level)) == levels.end()) {
    return refuse(fmt::format("{}: \"{}\" is not one of trace, debug, info, warn, error",
                              settings.place_of("log_level"), config.log_level));
  }
  return {};
}

Result<void> check_auto_encrypt(const AgentConfig& config, const Settings& settings) {
  for (const std::string& address : config.auto_encrypt.addresses) {
    CONCLAVE_TRY(check_address(address, settings.place_of("auto_encrypt.ip_san")));
  }
  return {};
}

Result<void> check_joins(const AgentConfig& config, const Settings& settings) {
  for (const auto& [list, path] :
       {std::pair(&config.retry_join, "retry_join"), std::pair(&config.start_join, "start_join")}) {
    for (const std::string& address : *list) {
      const auto read = join_address(address, config.ports.serf_lan);
      if (!read) return fail(settings.place_of(path), read.error());
    }
  }
  for (const std::string& range : config.allow_write_http_from) {
    if (const auto read = api::parse_address_range(range); !read) {
      return fail(settings.place_of("http_config.allow_write_http_from"), read.error());
    }
  }
  if (config.bootstrap_expect > bootstrap_expect_max) {
    return refuse(fmt::format("{} must be at most {}, not {}",
                              settings.place_of("bootstrap_expect"), bootstrap_expect_max,
                              config.bootstrap_expect));
  }
  const api::AutopilotConfig& autopilot = config.autopilot;
  if (autopilot.last_contact_threshold < Nanos{} || autopilot.server_stabilization_time < Nanos{}) {
    return refuse("autopilot: durations must not be negative");
  }
  return {};
}

Result<void> check_http_addresses(const std::vector<std::string>& addresses,
                                  const Settings& settings, std::string_view path) {
  const std::string place = settings.place_of(settings.text(path) ? path : "client_addr");
  for (const std::string& address : addresses) {
    if (!address.starts_with("unix://")) {
      CONCLAVE_TRY(check_address(address, place));
      continue;
    }
    if (address.size() - 7 >= sizeof(sockaddr_un::sun_path) || address.size() == 7) {
      return refuse(fmt::format("{}: a UNIX socket path must be 1 to {} bytes long", place,
                                sizeof(sockaddr_un::sun_path) - 1));
    }
  }
  if (addresses.empty()) return refuse(place + ": contains no address");
  return {};
}

Result<void> check_addresses(const AgentConfig& config, const Settings& settings) {
  CONCLAVE_TRY(check_address(config.bind_addr, settings.place_of("bind_addr")));
  if (!config.serf_lan_addr.empty()) {
    CONCLAVE_TRY(check_address(config.serf_lan_addr, settings.place_of("serf_lan")));
  }
  if (!config.advertise_addr.empty()) {
    const std::string place = settings.place_of("advertise_addr");
    CONCLAVE_TRY(check_address(config.advertise_addr, place));
    if (config.advertise_addr == "0.0.0.0" || config.advertise_addr == "::") {
      return refuse(place + " cannot be 0.0.0.0 or ::");
    }
  }
  CONCLAVE_TRY(check_http_addresses(config.http_addresses, settings, "addresses.http"));
  if (config.ports.https > 0) {
    CONCLAVE_TRY(check_http_addresses(config.https_addresses, settings, "addresses.https"));
  }
  if (config.ports.zookeeper > 0 || config.ports.zookeeper_tls > 0) {
    CONCLAVE_TRY(check_http_addresses(config.zookeeper_addresses, settings, "addresses.zookeeper"));
  }
  if (config.ports.etcd > 0) {
    CONCLAVE_TRY(check_http_addresses(config.etcd_addresses, settings, "addresses.etcd"));
  }
  // A unix:// address in client_addr is only for HTTP.
  if (settings.text("addresses.dns")) {
    for (const std::string& address : config.dns_addresses) {
      CONCLAVE_TRY(check_address(address, settings.place_of("addresses.dns")));
    }
  }
  const auto& mode = config.unix_sockets.mode;
  if (!mode.empty() && (mode.size() > 4 || mode.find_first_not_of("01234567") != mode.npos)) {
    return refuse(fmt::format("{}: \"{}\" is not an octal mode such as 0660",
                              settings.place_of("unix_sockets.mode"), mode));
  }
  return {};
}

struct NumberRule {
  std::string_view path;
  std::int64_t AgentConfig::* member;
  std::int64_t least;
  std::int64_t most;
};

constexpr NumberRule number_rules[] = {
    {"check_output_max_size", &AgentConfig::check_output_max_size, 1, 1 << 20},
    {"retry_max", &AgentConfig::retry_max, 0, 1 << 30},
    {"performance.raft_multiplier", &AgentConfig::raft_multiplier, 1, 10},
    {"performance.front_threads", &AgentConfig::front_threads, 0, 64},
    {"limits.kv_max_value_size", &AgentConfig::kv_max_value_size, 1, 3 << 20},
    {"limits.txn_max_req_len", &AgentConfig::txn_max_req_len, 1, 3 << 20},
    {"limits.http_max_conns_per_client", &AgentConfig::http_max_conns_per_client, 0, 1 << 30},
    {"limits.rpc_max_conns_per_client", &AgentConfig::rpc_max_conns_per_client, 0, 1 << 30},
    {"http_config.max_header_bytes", &AgentConfig::http_max_header_bytes, 0, 16 << 20},
    {"storage.quota_bytes", &AgentConfig::quota_bytes, 0, std::int64_t{1} << 50},
    {"storage.free_space_min_bytes", &AgentConfig::free_space_min_bytes, 0, std::int64_t{1} << 50},
    {"storage.log_segment_bytes", &AgentConfig::log_segment_bytes, 1 << 20, 64 << 20},
    {"storage.log_retention_bytes", &AgentConfig::log_retention_bytes, 1 << 20, 1 << 30},
};

struct PortRule {
  std::string_view path;
  std::int64_t Ports::* member;
};

constexpr PortRule port_rules[] = {
    {"ports.http", &Ports::http},
    {"ports.https", &Ports::https},
    {"ports.dns", &Ports::dns},
    {"ports.server", &Ports::server},
    {"ports.serf_lan", &Ports::serf_lan},
    {"ports.serf_wan", &Ports::serf_wan},
    {"ports.etcd", &Ports::etcd},
    {"ports.zookeeper", &Ports::zookeeper},
    {"ports.zookeeper_tls", &Ports::zookeeper_tls},
};

struct DurationRule {
  std::string_view path;
  Nanos AgentConfig::* member;
  Nanos least;
};

constexpr DurationRule duration_rules[] = {
    {"check_update_interval", &AgentConfig::check_update_interval, Nanos{0}},
    {"performance.node_lease_ttl", &AgentConfig::node_lease_ttl, std::chrono::seconds(1)},
    {"performance.rebalance_interval", &AgentConfig::rebalance_interval, std::chrono::seconds(1)},
    {"performance.rpc_hold_timeout", &AgentConfig::rpc_hold_timeout, Nanos{0}},
    {"retry_interval", &AgentConfig::retry_interval, Nanos{1}},
    {"reconnect_timeout", &AgentConfig::reconnect_timeout, std::chrono::hours(8)},
    {"default_query_time", &AgentConfig::default_query_time, Nanos{1}},
    {"limits.https_handshake_timeout", &AgentConfig::https_handshake_timeout,
     std::chrono::milliseconds(1)},
    {"max_query_time", &AgentConfig::max_query_time, Nanos{1}},
    {"session_ttl_min", &AgentConfig::session_ttl_min, Nanos{0}},
    {"telemetry.prometheus_retention_time", &AgentConfig::prometheus_retention_time, Nanos{0}},
    {"storage.checkpoint_interval", &AgentConfig::checkpoint_interval,
     std::chrono::milliseconds(100)},
};

/// The table of changes alone takes up to 16 MiB, however little is stored.
constexpr std::int64_t quota_bytes_min = 64 << 20;

Result<void> check_numbers(const AgentConfig& config, const Settings& settings) {
  if (config.quota_bytes > 0 && config.quota_bytes < quota_bytes_min) {
    return refuse(fmt::format("{} must be 0 (none) or at least {}, not {}",
                              settings.place_of("storage.quota_bytes"), quota_bytes_min,
                              config.quota_bytes));
  }
  for (const NumberRule& rule : number_rules) {
    const std::int64_t value = config.*rule.member;
    if (value < rule.least || value > rule.most) {
      return refuse(fmt::format("{} must be {} to {}, not {}", settings.place_of(rule.path),
                                rule.least, rule.most, value));
    }
  }
  for (const PortRule& rule : port_rules) {
    const std::int64_t value = config.ports.*rule.member;
    if (value < -1 || value > 65535) {
      return refuse(fmt::format("{} must be a port from 1 to 65535, or -1 to turn it off, not {}",
                                settings.place_of(rule.path), value));
    }
  }
  for (const DurationRule& rule : duration_rules) {
    if (config.*rule.member < rule.least) {
      return refuse(fmt::format("{} must be at least {}, not {}", settings.place_of(rule.path),
                                format_duration(rule.least), format_duration(config.*rule.member)));
    }
  }
  return {};
}

}  // namespace

Result<void> check_config(const AgentConfig& config, const Settings& settings) {
  CONCLAVE_TRY(check_identity(config, settings));
  CONCLAVE_TRY(check_addresses(config, settings));
  CONCLAVE_TRY(check_auto_encrypt(config, settings));
  CONCLAVE_TRY(check_joins(config, settings));
  CONCLAVE_TRY(check_numbers(config, settings));
  for (const std::string& name : config.http_host_names) {
    if (name.find_first_of("*:/") == name.npos) continue;
    return refuse(fmt::format(
        "{}: \"{}\" would match nothing: write only the domain, such as example.com, which "
        "includes its subdomains and all ports",
        settings.place_of("http_config.host_names"), name));
  }
  if (auto meta = agent::validate_meta(config.node_meta, false); !meta) {
    return fail(settings.place_of("node_meta"), meta.error());
  }
  return {};
}

bool is_ip_address(const std::string& text) {
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  return inet_pton(AF_INET, text.c_str(), bytes.data()) == 1 ||
         inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1;
}

}  // namespace conclave::cli
