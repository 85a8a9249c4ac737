#include "cli/agent/config/subjects/subjects.h"

namespace conclave::cli::subjects {
namespace {

constexpr KeyRule zookeeper_keys[] = {
    {"zookeeper.max_conns_per_client", CONCLAVE_FIELD(zookeeper.connections_per_client_max),
     "maximum connections from one address; 0 = no limit", Range{0, 1 << 30}},
    {"zookeeper.max_request_bytes", CONCLAVE_FIELD(zookeeper.request_bytes_max),
     "maximum size of a request; ZooKeeper's jute.maxbuffer", size, Range{1024, 10 << 20}},
    {"zookeeper.max_session_timeout", CONCLAVE_FIELD(zookeeper.session_timeout_max),
     "longest session timeout that is granted"},
    {"zookeeper.max_sessions_per_client", CONCLAVE_FIELD(zookeeper.sessions_per_client_max),
     "maximum sessions that one address has opened at this server; 0 = no limit",
     Range{0, 1 << 30}},
    {"zookeeper.min_session_timeout", CONCLAVE_FIELD(zookeeper.session_timeout_min),
     "shortest session timeout that is granted", Range{1s}},
};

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
  return {};
}

Result<void> settle_zookeeper(Settings& settings, AgentConfig& config) {
  const Nanos longest = config.zookeeper.session_timeout_max;
  if (longest < config.zookeeper.session_timeout_min || longest > 24h) {
    return refuse(settings.place_of("zookeeper.max_session_timeout") +
                  " must be between zookeeper.min_session_timeout and 24h");
  }
  CONCLAVE_TRY(check_zookeeper_port(settings, config, "ports.zookeeper", config.ports.zookeeper));
  CONCLAVE_TRY(
      check_zookeeper_port(settings, config, "ports.zookeeper_tls", config.ports.zookeeper_tls));
  const TlsOptions& tls = config.zookeeper_tls;
  if (config.ports.zookeeper_tls <= 0) {
    if (settings.has("tls.zookeeper.cert_file") || settings.has("tls.zookeeper.verify_incoming")) {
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
  if (!tls.verify &&
      (settings.is_given("tls.zookeeper.ca_file") || settings.is_given("tls.zookeeper.ca_path"))) {
    config.unused_client_cas.emplace_back("tls.zookeeper");
  }
  return {};
}

}  // namespace

constinit const Subject zookeeper_subject{"The ZooKeeper protocol", zookeeper_keys,
                                          settle_zookeeper};

}  // namespace conclave::cli::subjects
