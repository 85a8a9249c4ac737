#include "cli/agent/config/agent_config.h"

#include <fmt/format.h>

#include <cstdlib>
#include <sstream>

#include "base/core/text.h"
#include "cli/agent/config/address_templates.h"
#include "cli/agent/config/definitions.h"
#include "cli/agent/config/load_config.h"
#include "cli/agent/config/load_steps.h"
#include "cli/agent/config/read_files.h"

namespace conclave::cli {
namespace {

/// Copies values from Settings to the members of AgentConfig. Keeps the first error and goes on.
class Filler {
 public:
  explicit Filler(const Settings& settings) : settings_(settings) {}

  /// An empty string counts as not set, because configuration templates often leave one.
  void fill(std::string_view path, std::string& out) {
    if (auto text = settings_.text(path); text && !text->empty()) out = *text;
  }
  void fill(std::string_view path, bool& out) {
    if (auto on = settings_.boolean(path)) out = *on;
  }
  void fill(std::string_view path, std::int64_t& out) {
    if (auto number = settings_.integer(path)) out = *number;
  }
  /// Negative numbers are an error.
  void fill(std::string_view path, std::uint64_t& out) {
    const auto number = settings_.integer(path);
    if (!number) return;
    if (*number < 0 && !error_) {
      error_ = Error{ErrorCode::bad_request,
                     fmt::format("{} must not be negative", settings_.place_of(path))};
    }
    out = static_cast<std::uint64_t>(*number);
  }
  void fill(std::string_view path, Nanos& out) {
    auto duration = settings_.duration(path);
    if (!duration && !error_) error_ = duration.error();
    if (duration && duration->has_value()) out = **duration;
  }
  void fill(std::string_view path, TextMap& out) { out = settings_.text_map(path); }
  void fill(std::string_view path, TextList& out) { out = settings_.text_list(path); }

  Result<void> result() const {
    if (error_) return std::unexpected(*error_);
    return {};
  }

 private:
  const Settings& settings_;
  std::optional<Error> error_;
};

/// Turns `[::1]`, the form in URLs, into `::1`.
std::string without_brackets(std::string text) {
  const bool bracketed = text.starts_with('[') && text.ends_with(']');
  return bracketed ? text.substr(1, text.size() - 2) : text;
}

std::vector<std::string> split_addresses(const std::string& text) {
  std::istringstream words(text);
  std::vector<std::string> list;
  for (std::string word; words >> word;) list.push_back(without_brackets(std::move(word)));
  return list;
}

void fill_identity(Filler& filler, AgentConfig& config) {
  filler.fill("server", config.server);
  filler.fill("bootstrap", config.bootstrap);
  filler.fill("datacenter", config.datacenter);
  filler.fill("acl_datacenter", config.primary_datacenter);
  filler.fill("primary_datacenter", config.primary_datacenter);
  filler.fill("node_name", config.node_name);
  filler.fill("node_id", config.node_id);
  filler.fill("data_dir", config.data_dir);
  filler.fill("pid_file", config.pid_file);
  filler.fill("node_meta", config.node_meta);
  filler.fill("tagged_addresses", config.tagged_addresses);
  filler.fill("log_level", config.log_level);
  filler.fill("log_json", config.log_json);
  filler.fill("auto_reload_config", config.auto_reload_config);
  config.datacenter = to_lower_ascii(config.datacenter);
  config.primary_datacenter = to_lower_ascii(config.primary_datacenter);
}

void fill_network(Filler& filler, const Settings& settings, AgentConfig& config) {
  filler.fill("bind_addr", config.bind_addr);
  filler.fill("serf_lan", config.serf_lan_addr);
  filler.fill("advertise_addr_ipv4", config.advertise_addr);
  filler.fill("advertise_addr", config.advertise_addr);
  for (std::string* address : {&config.bind_addr, &config.serf_lan_addr, &config.advertise_addr}) {
    *address = without_brackets(std::move(*address));
  }
  filler.fill("ports.http", config.ports.http);
  filler.fill("ports.https", config.ports.https);
  filler.fill("limits.https_handshake_timeout", config.https_handshake_timeout);
  filler.fill("ports.etcd", config.ports.etcd);
  filler.fill("ports.zookeeper", config.ports.zookeeper);
  filler.fill("ports.zookeeper_tls", config.ports.zookeeper_tls);
  filler.fill("ports.dns", config.ports.dns);
  filler.fill("ports.server", config.ports.server);
  filler.fill("ports.serf_lan", config.ports.serf_lan);
  filler.fill("ports.serf_wan", config.ports.serf_wan);
  filler.fill("unix_sockets.user", config.unix_sockets.user);
  filler.fill("unix_sockets.group", config.unix_sockets.group);
  filler.fill("unix_sockets.mode", config.unix_sockets.mode);
  std::string client = settings.text("client_addr").value_or("");
  if (client.empty()) client = "127.0.0.1";
  const std::string http = settings.text("addresses.http").value_or("");
  config.http_addresses = split_addresses(http.empty() ? client : http);
  if (const std::string path = settings.text("addresses.socket").value_or(""); !path.empty()) {
    config.http_addresses.push_back(path.starts_with("unix://") ? path : "unix://" + path);
  }
  const auto beside_http = [&](std::string_view path) {
    const std::string own = settings.text(path).value_or("");
    std::vector<std::string> addresses = split_addresses(own.empty() ? client : own);
    // A socket file in client_addr is HTTP's.
    std::erase_if(addresses, [&](const std::string& address) {
      return own.empty() && address.starts_with("unix://");
    });
    return addresses;
  };
  config.https_addresses = beside_http("addresses.https");
  config.etcd_addresses = beside_http("addresses.etcd");
  config.zookeeper_addresses = beside_http("addresses.zookeeper");
  const std::string dns = settings.text("addresses.dns").value_or("");
  config.dns_addresses = split_addresses(dns.empty() ? client : dns);
}

void fill_cluster(Filler& filler, AgentConfig& config) {
  filler.fill("disable_keyring_file", config.disable_keyring_file);
  filler.fill("start_join", config.start_join);
  filler.fill("retry_join", config.retry_join);
  filler.fill("join_token", config.join_token);
  filler.fill("retry_interval", config.retry_interval);
  filler.fill("retry_max", config.retry_max);
  filler.fill("rejoin_after_leave", config.rejoin_after_leave);
  filler.fill("reconnect_timeout", config.reconnect_timeout);
  filler.fill("performance.node_lease_ttl", config.node_lease_ttl);
  filler.fill("performance.rebalance_interval", config.rebalance_interval);
  api::AutopilotConfig& autopilot = config.autopilot;
  filler.fill("autopilot.cleanup_dead_servers", autopilot.cleanup_dead_servers);
  filler.fill("autopilot.last_contact_threshold", autopilot.last_contact_threshold);
  filler.fill("autopilot.max_trailing_logs", autopilot.max_trailing_logs);
  filler.fill("autopilot.min_quorum", autopilot.min_quorum);
  filler.fill("autopilot.server_stabilization_time", autopilot.server_stabilization_time);
  filler.fill("autopilot.redundancy_zone_tag", autopilot.redundancy_zone_tag);
  filler.fill("autopilot.disable_upgrade_migration", autopilot.disable_upgrade_migration);
  filler.fill("autopilot.upgrade_version_tag", autopilot.upgrade_version_tag);
}

/// Errors never contain the key.
Result<void> fill_encrypt(const Settings& settings, AgentConfig& config) {
  const std::string text = settings.text("encrypt").value_or("");
  if (text.empty()) return {};
  const auto key = decode_base64(text);
  if (!key || (key->size() != 16 && key->size() != 24 && key->size() != 32)) {
    return fail(ErrorCode::bad_request,
                fmt::format("{} has invalid key: it must be 16, 24 or 32 bytes in base64; "
                            "`conclave keygen` prints one",
                            settings.place_of("encrypt")));
  }
  config.encrypt = *key;
  return {};
}

void fill_agent(Filler& filler, AgentConfig& config) {
  filler.fill("enable_script_checks", config.enable_script_checks);
  filler.fill("enable_local_script_checks", config.enable_local_script_checks);
  filler.fill("discard_check_output", config.discard_check_output);
  filler.fill("check_redirects_same_host", config.check_redirects_same_host);
  filler.fill("enable_agent_tls_for_checks", config.enable_agent_tls_for_checks);
  filler.fill("server_name", config.server_name);
  filler.fill("check_output_max_size", config.check_output_max_size);
  filler.fill("check_update_interval", config.check_update_interval);
  config.leave_on_terminate = !config.server;
  config.skip_leave_on_interrupt = config.server;
  filler.fill("leave_on_terminate", config.leave_on_terminate);
  filler.fill("skip_leave_on_interrupt", config.skip_leave_on_interrupt);
}

void fill_server(Filler& filler, AgentConfig& config) {
  filler.fill("performance.raft_multiplier", config.raft_multiplier);
  filler.fill("performance.rpc_hold_timeout", config.rpc_hold_timeout);
  filler.fill("performance.front_threads", config.front_threads);
  filler.fill("session_ttl_min", config.session_ttl_min);
  filler.fill("default_query_time", config.default_query_time);
  filler.fill("max_query_time", config.max_query_time);
  filler.fill("limits.kv_max_value_size", config.kv_max_value_size);
  config.txn_max_req_len = config.kv_max_value_size;
  filler.fill("limits.txn_max_req_len", config.txn_max_req_len);
  filler.fill("limits.http_max_conns_per_client", config.http_max_conns_per_client);
  filler.fill("limits.rpc_max_conns_per_client", config.rpc_max_conns_per_client);
  filler.fill("http_config.max_header_bytes", config.http_max_header_bytes);
  filler.fill("http_config.response_headers", config.response_headers);
  filler.fill("http_config.block_endpoints", config.block_endpoints);
  filler.fill("http_config.allow_write_http_from", config.allow_write_http_from);
  filler.fill("http_config.host_names", config.http_host_names);
  bool unfiltered = false;
  filler.fill("disable_http_unprintable_char_filter", unfiltered);
  config.filter_unprintable = !unfiltered;
  filler.fill("telemetry.prometheus_retention_time", config.prometheus_retention_time);
  filler.fill("telemetry.disable_hostname", config.metrics_without_host);
  filler.fill("enable_debug", config.enable_debug);
  filler.fill("translate_wan_addrs", config.translate_wan_addrs);
  filler.fill("disable_coordinates", config.disable_coordinates);
  filler.fill("discovery_max_stale", config.discovery_max_stale);
  filler.fill("storage.quota_bytes", config.quota_bytes);
  filler.fill("storage.free_space_min_bytes", config.free_space_min_bytes);
  filler.fill("storage.log_segment_bytes", config.log_segment_bytes);
  filler.fill("storage.log_retention_bytes", config.log_retention_bytes);
  filler.fill("storage.checkpoint_interval", config.checkpoint_interval);
  filler.fill("verification.interval", config.verification_interval);
}

void fill_zookeeper(Filler& filler, api::zookeeper::Options& options) {
  filler.fill("zookeeper.max_conns_per_client", options.connections_per_client_max);
  filler.fill("zookeeper.max_request_bytes", options.request_bytes_max);
  filler.fill("zookeeper.max_session_timeout", options.session_timeout_max);
  filler.fill("zookeeper.max_sessions_per_client", options.sessions_per_client_max);
  filler.fill("zookeeper.min_session_timeout", options.session_timeout_min);
}

void fill_etcd(Filler& filler, api::etcd::Options& etcd) {
  filler.fill("etcd.advertise_url", etcd.client_url);
  filler.fill("etcd.auto_compaction_retention", etcd.retention);
  filler.fill("etcd.auto_compaction_revisions", etcd.retained_revisions);
  filler.fill("etcd.max_conns_per_client", etcd.connections_per_client_max);
  filler.fill("etcd.max_history_bytes", etcd.history_bytes_max);
  filler.fill("etcd.max_request_bytes", etcd.request_bytes_max);
  filler.fill("etcd.max_txn_ops", etcd.txn_operations_max);
  filler.fill("etcd.progress_notify_interval", etcd.progress_interval);
}

Result<void> fill_texts(const Settings& settings, AgentConfig& config) {
  const std::string sync = settings.text("storage.sync").value_or("checkpoint");
  if (sync != "full" && sync != "checkpoint") {
    return fail(ErrorCode::bad_request,
                fmt::format("{} must be \"checkpoint\" or \"full\", not \"{}\"",
                            settings.place_of("storage.sync"), sync));
  }
  config.storage_sync_full = sync == "full";
  return {};
}

Result<void> fill_definitions(const Settings& settings, AgentConfig& config) {
  CONCLAVE_TRY_ASSIGN(
      Definitions read,
      read_definitions(settings, {.everybody = config.enable_script_checks,
                                  .files_only = config.enable_local_script_checks}));
  config.services = std::move(read.services);
  config.checks = std::move(read.checks);
  for (const Definition& definition : settings.definitions()) {
    if (definition.kind != "watch") continue;
    CONCLAVE_TRY_ASSIGN(auto watch, read_watch(definition));
    config.watches.push_back(std::move(watch));
  }
  return {};
}

/// The defaults with -dev, which files and flags can override.
void set_dev_defaults(AgentConfig& config) {
  config.dev = true;
  config.server = true;
  config.bind_addr = "127.0.0.1";
  config.log_level = "debug";
  config.ui = true;
  config.raft_multiplier = 1;
}

/// bootstrap_expect = 1 and dev mode both mean bootstrap.
Result<void> settle_bootstrap(const Settings& settings, AgentConfig& config) {
  const std::int64_t expect = settings.integer("bootstrap_expect").value_or(0);
  const auto refuse = [&](std::string_view key, std::string_view message) {
    return fail(ErrorCode::bad_request, fmt::format("{}: {}", settings.place_of(key), message));
  };
  const auto refuse_number = [&](std::string_view message) {
    return refuse("bootstrap_expect", message);
  };
  if (expect < 0) return refuse_number("bootstrap_expect cannot be negative");
  if (expect > 0 && !config.server) {
    return refuse_number(
        "'bootstrap_expect > 0' requires 'server = true': remove it on hosts that are not servers");
  }
  if (expect > 1 && config.dev) {
    return refuse_number("'bootstrap_expect > 1' cannot be used with -dev");
  }
  if (expect > 1 && config.bootstrap) {
    return refuse_number("'bootstrap_expect > 1' and 'bootstrap = true' are mutually exclusive");
  }
  if (config.bootstrap && !config.server) {
    return refuse("bootstrap", "'bootstrap = true' requires 'server = true'");
  }
  if (expect > 1) config.bootstrap_expect = expect;
  if (expect == 2) {
    config.warnings.emplace_back(
        "bootstrap_expect = 2: a cluster of two servers stops working when either of them fails");
  } else if (expect > 0 && expect % 2 == 0) {
    config.warnings.push_back(
        fmt::format("bootstrap_expect is even: a cluster of {} servers tolerates no more failures "
                    "than one of {}",
                    expect, expect - 1));
  } else if (expect == 1 && !config.bootstrap && !config.dev) {
    config.warnings.emplace_back("bootstrap_expect is set to 1: this is the same as bootstrap");
  }
  config.bootstrap = config.bootstrap || config.dev || expect == 1;
  return {};
}

/// Sets the key at `path` to the first IPv4 address of an interface, as Consul's image does.
Result<void> use_interface(const std::string& variable, const std::string& name,
                           std::string_view path, const HostFacts& host, Settings& settings) {
  if (name.empty()) return {};
  for (const sockaddr::InterfaceAddress& one : host.interfaces) {
    if (one.name != name || one.network.address.v6) continue;
    return settings.set_text(path, one.network.address.text(), variable);
  }
  return refuse(fmt::format("{}: there is no interface \"{}\" with an IPv4 address; there are: {}",
                            variable, name, describe(host.interfaces)));
}

Result<AgentConfig> build(Settings settings, const HostFacts& host, AgentConfig config) {
  CONCLAVE_TRY(settings.check_refused());
  CONCLAVE_TRY(expand_addresses(host.interfaces, settings));
  Filler filler(settings);
  fill_identity(filler, config);
  fill_network(filler, settings, config);
  fill_agent(filler, config);
  fill_cluster(filler, config);
  fill_server(filler, config);
  fill_etcd(filler, config.etcd);
  fill_zookeeper(filler, config.zookeeper);
  CONCLAVE_TRY(filler.result());
  CONCLAVE_TRY(settle_response_headers(settings, config.response_headers));
  fill_process(settings, config);
  CONCLAVE_TRY(fill_join_sources(settings, config));
  CONCLAVE_TRY(expand_joins(host.interfaces, settings, config));
  CONCLAVE_TRY(fill_dns(settings, host.interfaces, config));
  CONCLAVE_TRY(fill_tls(settings, config));
  CONCLAVE_TRY(fill_acl(settings, config));
  CONCLAVE_TRY(fill_ui(settings, config));
  CONCLAVE_TRY(fill_audit(settings, config));
  CONCLAVE_TRY(fill_request_limits(settings, config));
  CONCLAVE_TRY(fill_key_quotas(settings, config));
  CONCLAVE_TRY(fill_texts(settings, config));
  CONCLAVE_TRY(fill_encrypt(settings, config));
  CONCLAVE_TRY(fill_definitions(settings, config));
  CONCLAVE_TRY(settle_bootstrap(settings, config));
  fill_wan(settings, host.interfaces, config);
  for (std::string& warning : settings.warnings()) config.warnings.push_back(std::move(warning));
  CONCLAVE_TRY(settle_etcd(settings, config));
  CONCLAVE_TRY(settle_zookeeper(settings, config));
  CONCLAVE_TRY(fill_backup(settings, config));
  CONCLAVE_TRY(check_config(config, settings));
  config.shared_settings = shared_settings(settings);
  return config;
}

}  // namespace

Result<AgentConfig> load_agent_config(std::span<const GivenFlag> flags, const HostFacts& host,
                                      const ReadClusterPart& told) {
  AgentConfig config;
  config.node_name = host.name;
  Settings settings;
  for (const GivenFlag& given : flags) {
    const AgentFlag* flag = find_agent_flag(given.name);
    if (flag == nullptr) {
      return fail(ErrorCode::bad_request, "flag provided but not defined: -" + given.name);
    }
    if (flag->kind == AgentFlagKind::dev && given.value != "false") set_dev_defaults(config);
  }
  config.config_paths = config_paths_of(flags);
  config.config_stamp = stamp_of(config.config_paths);
  CONCLAVE_TRY(read_given_files(flags, host.local_config, settings));
  CONCLAVE_TRY(
      use_interface("CONSUL_BIND_INTERFACE", host.bind_interface, "bind_addr", host, settings));
  CONCLAVE_TRY(use_interface("CONSUL_CLIENT_INTERFACE", host.client_interface, "client_addr", host,
                             settings));
  for (const GivenFlag& given : flags) {
    const AgentFlag& flag = *find_agent_flag(given.name);
    if (flag.kind == AgentFlagKind::setting || flag.kind == AgentFlagKind::toggle ||
        flag.kind == AgentFlagKind::node_meta) {
      CONCLAVE_TRY(apply_flag(flag, given.value, settings));
    }
  }
  if (!told) return build(std::move(settings), host, std::move(config));
  CONCLAVE_TRY_ASSIGN(const ClusterPart part, told(settings.text("data_dir").value_or("")));
  config.against_cluster = secure(part, settings);
  for (const std::string& objection : config.against_cluster) settings.warn(objection);
  CONCLAVE_TRY_ASSIGN(config, build(std::move(settings), host, std::move(config)));
  if (!part.token.empty()) config.acl.tokens[agent::TokenUse::own] = part.token;
  return config;
}

Result<TextList> validate_config_paths(std::span<const std::string> paths,
                                       const std::string& format_name, const HostFacts& host) {
  ForcedFormat format;
  if (!format_name.empty()) {
    CONCLAVE_TRY_ASSIGN(format, parse_config_format(format_name));
  }
  Settings settings;
  for (const std::string& path : paths) CONCLAVE_TRY(read_config_path(path, format, settings));
  AgentConfig config;
  config.node_name = host.name;
  config.data_dir = ".";
  // It may be set by a flag, as in the systemd units of the packages.
  config.server = !settings.boolean("auto_encrypt.tls").value_or(false);
  CONCLAVE_TRY_ASSIGN(config, build(std::move(settings), host, std::move(config)));
  return std::move(config.warnings);
}

}  // namespace conclave::cli
