#include "cli/agent/config/load_steps.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace conclave::cli {
namespace {

Result<void> check_zookeeper_limits(const Settings& settings,
                                    const api::zookeeper::Options& options) {
  const auto check = [&](std::string_view path, std::int64_t value, std::int64_t least,
                         std::int64_t most) -> Result<void> {
    if (value >= least && value <= most) return {};
    return refuse(
        fmt::format("{} must be {} to {}, not {}", settings.place_of(path), least, most, value));
  };
  CONCLAVE_TRY(check("zookeeper.max_request_bytes", options.request_bytes_max, 1024, 3 << 20));
  CONCLAVE_TRY(
      check("zookeeper.max_conns_per_client", options.connections_per_client_max, 0, 1 << 30));
  CONCLAVE_TRY(
      check("zookeeper.max_sessions_per_client", options.sessions_per_client_max, 0, 1 << 30));
  if (options.session_timeout_min < std::chrono::seconds(1))
    return refuse(settings.place_of("zookeeper.min_session_timeout") + " must be at least 1s");
  if (options.session_timeout_max < options.session_timeout_min ||
      options.session_timeout_max > std::chrono::hours(24)) {
    return refuse(settings.place_of("zookeeper.max_session_timeout") +
                  " must be between zookeeper.min_session_timeout and 24h");
  }
  return {};
}

Result<void> check_zookeeper_port(const Settings& settings, const AgentConfig& config,
                                  std::string_view path, std::int64_t port) {
  if (port <= 0) return {};
  if (!config.server) {
    return refuse(settings.place_of(path) +
                  ": only servers speak ZooKeeper's protocol; point its clients at them");
  }
  const Ports& ports = config.ports;
  if (port == ports.http || port == ports.https || port == ports.etcd ||
      ports.zookeeper == ports.zookeeper_tls) {
    return refuse(settings.place_of(path) + ": another listener has this port");
  }
  if (config.zookeeper_addresses.empty())
    return refuse("the ZooKeeper port needs an IP address: set addresses.zookeeper");
  return {};
}

}  // namespace

Result<void> settle_zookeeper(const Settings& settings, AgentConfig& config) {
  CONCLAVE_TRY(check_zookeeper_limits(settings, config.zookeeper));
  std::erase_if(config.zookeeper_addresses,
                [](const std::string& address) { return address.starts_with("unix://"); });
  CONCLAVE_TRY(check_zookeeper_port(settings, config, "ports.zookeeper", config.ports.zookeeper));
  CONCLAVE_TRY(
      check_zookeeper_port(settings, config, "ports.zookeeper_tls", config.ports.zookeeper_tls));
  const TlsOptions& tls = config.zookeeper_tls;
  if (config.ports.zookeeper_tls <= 0) {
    if (settings.text("tls.zookeeper.cert_file") ||
        settings.boolean("tls.zookeeper.verify_incoming")) {
      config.warnings.emplace_back(
          "tls.zookeeper has no effect without ports.zookeeper_tls: ports.zookeeper is in the "
          "clear");
    }
    return {};
  }
  if (tls.certificate_file.empty() || tls.key_file.empty())
    return refuse("ports.zookeeper_tls needs tls.zookeeper.cert_file and key_file");
  if (tls.verify && tls.ca_file.empty() && tls.ca_path.empty())
    return refuse(
        "the ZooKeeper port cannot check client certificates without tls.zookeeper.ca_file");
  return {};
}

}  // namespace conclave::cli
