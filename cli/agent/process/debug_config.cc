#include "cli/agent/process/options.h"

#include "base/core/host_port.h"
#include "base/core/version.h"

namespace conclave::cli {
namespace {

using api::JsonValue;

JsonValue text_list(const TextList& list) {
  JsonValue::Array array;
  for (const std::string& text : list) array.emplace_back(text);
  return JsonValue(std::move(array));
}

JsonValue text_map(const TextMap& map) {
  JsonValue::Object object;
  for (const auto& [name, text] : map) object.emplace_back(name, JsonValue(text));
  return JsonValue(std::move(object));
}

/// As Consul shows them, and Nomad reads them: "tcp://127.0.0.1:8600".
TextList listeners(const TextList& addresses, std::int64_t port, const TextList& protocols) {
  TextList all;
  for (const std::string& address : addresses) {
    if (address.starts_with("unix://")) {
      all.push_back(address);
    } else if (port > 0) {
      for (const std::string& protocol : protocols)
        all.push_back(protocol + "://" + join_host_port(address, port));
    }
  }
  return all;
}

}  // namespace

JsonValue debug_config(const AgentConfig& config, const Identity& identity) {
  JsonValue::Object object;
  auto add = [&](const char* name, JsonValue value) {
    object.emplace_back(name, std::move(value));
  };
  auto text = [](std::string value) { return JsonValue(std::move(value)); };
  auto duration = [&](Nanos value) { return text(format_duration(value)); };
  const std::string rpc = join_host_port(identity.address, config.ports.server);
  const std::string serf = join_host_port(identity.address, config.ports.serf_lan);
  add("ACLsEnabled", JsonValue(config.acl.enabled));
  add("AdvertiseAddrLAN", text(identity.address));
  add("AdvertiseAddrWAN", text(wan_address(config, identity)));
  add("BindAddr", text(config.bind_addr));
  add("Bootstrap", JsonValue(config.bootstrap));
  add("CheckOutputMaxSize", JsonValue(config.local.output_bytes_max));
  add("CheckUpdateInterval", duration(config.local.check_update_interval));
  add("ClientAddrs", text_list(config.http_addresses));
  add("ConclaveVersion", text(std::string(conclave_version)));
  add("ConnectEnabled", JsonValue(false));
  add("DNSAddrs", text_list(listeners(config.dns_addresses, config.ports.dns, {"tcp", "udp"})));
  add("DNSDomain", text(config.dns.domain));
  add("DNSPort", JsonValue(config.ports.dns));
  add("DataDir", text(config.dev ? "" : config.data_dir));
  add("Datacenter", text(config.datacenter));
  add("DefaultQueryTime", duration(config.requests.waits.default_wait));
  add("DevMode", JsonValue(config.dev));
  add("EnableDebug", JsonValue(config.enable_debug));
  add("EnableLocalScriptChecks", JsonValue(config.local.scripts.files_only));
  add("EnableRemoteScriptChecks", JsonValue(config.local.scripts.everybody));
  add("GRPCPort", JsonValue(std::int64_t{-1}));
  add("GRPCTLSPort", JsonValue(std::int64_t{-1}));
  add("HTTPAddrs", text_list(listeners(config.http_addresses, config.ports.http, {"tcp"})));
  add("HTTPBlockEndpoints", text_list(config.block_endpoints));
  add("HTTPMaxConnsPerClient", JsonValue(config.http_max_conns_per_client));
  add("HTTPPort", JsonValue(config.ports.http));
  add("HTTPSAddrs", text_list(listeners(config.https_addresses, config.ports.https, {"tcp"})));
  add("HTTPSPort", JsonValue(config.ports.https));
  add("KVMaxValueSize", JsonValue(config.requests.kv_value_bytes_max));
  add("LeaveOnTerm", JsonValue(config.leave_on_terminate));
  add("LogLevel", text(config.log_level));
  add("MaxQueryTime", duration(config.requests.waits.max_wait));
  add("NodeID", text(identity.node_id));
  add("NodeMeta", text_map(config.node_meta));
  add("NodeName", text(config.node_name));
  add("PidFile", text(config.pid_file));
  add("PrimaryDatacenter",
      text(config.primary_datacenter.empty() ? config.datacenter : config.primary_datacenter));
  add("RPCAdvertiseAddr", text("tcp://" + rpc));
  add("RaftProtocol", JsonValue(std::int64_t{3}));
  add("SerfAdvertiseAddrLAN", text("tcp://" + serf));
  add("SerfPortLAN", JsonValue(config.ports.serf_lan));
  add("SerfPortWAN", JsonValue(config.ports.serf_wan));
  add("ServerMode", JsonValue(config.server));
  add("ServerPort", JsonValue(config.ports.server));
  add("SessionTTLMin", duration(config.requests.session_ttl_min));
  add("SkipLeaveOnInt", JsonValue(config.skip_leave_on_interrupt));
  add("TaggedAddresses", text_map(config.tagged_addresses));
  add("TranslateWANAddrs", JsonValue(false));
  add("TxnMaxReqLen", JsonValue(config.requests.txn_bytes_max));
  add("Version", text(std::string(compatible_version)));
  return JsonValue(std::move(object));
}

}  // namespace conclave::cli
