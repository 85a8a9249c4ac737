#include "cli/agent/config/agent_flags.h"

#include <algorithm>

namespace conclave::cli {
namespace {

using enum AgentFlagKind;

constexpr AgentFlag flags[] = {
    {"advertise", setting, "advertise_addr", "IP address to advertise to other nodes"},
    {"advertise-wan", setting, "advertise_addr_wan",
     "IP address to advertise to other datacenters"},
    {"allow-write-http-from", setting, "http_config.allow_write_http_from",
     "network (CIDR) that may send requests other than GET; may be repeated"},
    {"alt-domain", setting, "alt_domain", "second DNS domain"},
    {"auto-reload-config", toggle, "auto_reload_config",
     "reload the configuration when its files change"},
    {"bind", setting, "bind_addr", "IP address for RPC between nodes [0.0.0.0]"},
    {"bootstrap", toggle, "bootstrap", "bootstrap a new cluster with only this server"},
    {"bootstrap-expect", setting, "bootstrap_expect",
     "number of servers to wait for before bootstrapping a new cluster"},
    {"check_output_max_size", setting, "check_output_max_size",
     "maximum size of stored check output, in bytes [4096]"},
    {"client", setting, "client_addr", "IP addresses for HTTP and DNS [127.0.0.1]"},
    {"config-dir", config_dir, "",
     "directory with .json and .hcl files, read in alphabetical order"},
    {"config-file", config_file, "", "configuration file or directory; may be repeated"},
    {"config-format", config_format, "",
     "format of all files regardless of their extension: hcl or json"},
    {"data-dir", setting, "data_dir", "directory for all persistent data"},
    {"datacenter", setting, "datacenter", "name of the datacenter [dc1]"},
    {"default-query-time", setting, "default_query_time",
     "default timeout of a blocking query without `wait` [5m]"},
    {"dev", dev, "", "run a development server with a temporary data directory"},
    {"disable-host-node-id", toggle, "disable_host_node_id",
     "accepted without effect: node IDs are random"},
    {"disable-keyring-file", toggle, "disable_keyring_file",
     "do not store the encryption keys in the data directory"},
    {"dns-port", setting, "ports.dns", "port for DNS [8600]"},
    {"domain", setting, "domain", "DNS domain [consul.]"},
    {"enable-local-script-checks", toggle, "enable_local_script_checks",
     "allow script checks that are defined in configuration files"},
    {"enable-script-checks", toggle, "enable_script_checks",
     "allow all script checks, including those registered over HTTP"},
    {"encrypt", setting, "encrypt",
     "encryption key for RPC between nodes: 16, 24 or 32 bytes in base64"},
    {"etcd-port", setting, "ports.etcd", "port for the etcd API on a server [-1: off]"},
    {"grpc-port", setting, "ports.grpc", "accepted without effect: there is no gRPC"},
    {"grpc-tls-port", setting, "ports.grpc_tls", "accepted without effect: there is no gRPC"},
    {"hcl", config_text, "", "configuration in HCL or JSON; may be repeated"},
    {"http-port", setting, "ports.http", "port for HTTP [8500]"},
    {"http-socket", setting, "addresses.socket", "path of an additional UNIX socket for HTTP"},
    {"https-port", setting, "ports.https", "port for HTTPS [-1: off]"},
    {"join", setting, "start_join", "address of a node to join, tried only once; may be repeated"},
    {"join-token", setting, "join_token",
     "token from `conclave cluster join-token` for joining a secured cluster; used once"},
    {"join-wan", setting, "start_join_wan", "alias of -retry-join-wan"},
    {"log-file", setting, "log_file", "also log to this file, or to consul.log in this directory"},
    {"log-json", toggle, "log_json", "log in JSON, one object per line"},
    {"log-level", setting, "log_level", "trace, debug, info, warn or error [info]"},
    {"log-rotate-bytes", setting, "log_rotate_bytes",
     "size at which the log file is rotated [0: any]"},
    {"log-rotate-duration", setting, "log_rotate_duration",
     "age at which the log file is rotated [24h]"},
    {"log-rotate-max-files", setting, "log_rotate_max_files",
     "number of rotated log files to keep [0: all]"},
    {"max-query-time", setting, "max_query_time",
     "maximum time that a blocking query may block [10m]"},
    {"node", setting, "node_name", "name of this node [the host name]"},
    {"node-id", setting, "node_id", "UUID of this node [random, stored in the data directory]"},
    {"node-meta", node_meta, "node_meta", "metadata of this node as key:value; may be repeated"},
    {"pid-file", setting, "pid_file", "file for the process ID"},
    {"primary-gateway", setting, "primary_gateways",
     "accepted without effect: there is no service mesh"},
    {"protocol", setting, "protocol", "accepted without effect: there is no gossip"},
    {"raft-protocol", setting, "raft_protocol", "accepted without effect"},
    {"read-replica", toggle, "read_replica", "run as a server that never votes"},
    {"recursor", setting, "recursors", "upstream DNS server; may be repeated"},
    {"rejoin", toggle, "rejoin_after_leave", "rejoin the previous cluster, even after leaving it"},
    {"retry-interval", setting, "retry_interval", "time between attempts to join [30s]"},
    {"retry-interval-wan", setting, "retry_interval_wan",
     "longest time between attempts to join other datacenters [30s]"},
    {"retry-join", setting, "retry_join",
     "address to join, or provider=... or exec=...; retried until it succeeds; may be repeated"},
    {"retry-join-wan", setting, "retry_join_wan",
     "server of another datacenter to link to; can be repeated"},
    {"retry-max", setting, "retry_max", "maximum number of join attempts [0: unlimited]"},
    {"retry-max-wan", setting, "retry_max_wan",
     "maximum number of attempts to join other datacenters [0: unlimited]"},
    {"segment", setting, "segment", "accepted without effect: there are no network segments"},
    {"serf-lan-allowed-cidrs", setting, "serf_lan_allowed_cidrs",
     "networks (CIDR) from which nodes may join"},
    {"serf-lan-bind", setting, "serf_lan", "IP address for the serf_lan port [the value of -bind]"},
    {"serf-lan-port", setting, "ports.serf_lan", "second port for RPC [8301]"},
    {"serf-wan-allowed-cidrs", setting, "serf_wan_allowed_cidrs",
     "networks (CIDR) from which nodes may join"},
    {"serf-wan-bind", setting, "serf_wan", "IP address for the serf_wan port"},
    {"serf-wan-port", setting, "ports.serf_wan", "port for links from other datacenters [8302]"},
    {"server", toggle, "server", "run as a server, which stores a replica of the cluster state"},
    {"server-port", setting, "ports.server", "port for RPC [8300]"},
    {"syslog", toggle, "enable_syslog", "also log to syslog"},
    {"ui", toggle, "ui_config.enabled", "serve the web interface [on with -dev]"},
    {"ui-content-path", setting, "ui_config.content_path", "path of the web interface [/ui/]"},
    {"ui-dir", setting, "ui_config.dir", "accepted without effect: the web interface is built in"},
    {"zookeeper-port", setting, "ports.zookeeper",
     "port for ZooKeeper's protocol on a server [-1: off]"},
};

}  // namespace

std::span<const AgentFlag> agent_flags() { return flags; }

const AgentFlag* find_agent_flag(std::string_view name) {
  const auto* at = std::ranges::find(flags, name, &AgentFlag::name);
  return at == std::end(flags) ? nullptr : at;
}

Result<void> apply_flag(const AgentFlag& flag, const std::string& value, Settings& settings) {
  const std::string source = "flag -" + std::string(flag.name);
  if (flag.kind != node_meta) return settings.set_text(flag.path, value, source);
  const auto colon = value.find(':');
  if (colon == std::string::npos || colon == 0) {
    return fail(ErrorCode::bad_request, source + ": must be key:value, not \"" + value + "\"");
  }
  settings.set_pair(flag.path, value.substr(0, colon), value.substr(colon + 1), source);
  return {};
}

}  // namespace conclave::cli
