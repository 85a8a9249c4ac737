#include "cli/agent/process/greeting.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/core/host_port.h"
#include "base/core/humanize.h"
#include "base/core/version.h"
#include "cli/agent/process/port_sockets.h"

namespace conclave::cli {
namespace {

std::string greeting_row(std::string_view name, std::string_view value) {
  return fmt::format("    {:<14} {}\n", fmt::format("{}:", name), value);
}

std::string port_rows(std::string_view name, const std::vector<std::string>& hosts,
                      std::int64_t port) {
  std::string text;
  if (port <= 0) return text;
  for (const std::string& host : hosts)
    text += greeting_row(name, host.starts_with("unix://") ? host : join_host_port(host, port));
  return text;
}

std::string address_for_commands(const ListeningPlace& place) {
  if (place.address.starts_with("unix://")) return place.address;
  const HostPort at = split_host_port(place.address).value_or(HostPort{});
  return (place.tls ? "https://" : "") + join_host_port(own_address(at.host), at.port);
}

/// Suggests a write only for a development server, whose data is discarded.
std::string commands_to_try(const AgentConfig& config, const std::vector<ListeningPlace>& places) {
  const auto http = std::ranges::find(places, Protocol::http, &ListeningPlace::protocol);
  if (http == places.end()) return "";
  std::string text = "\n==> Try this in another terminal:\n";
  if (const std::string address = address_for_commands(*http); address != "127.0.0.1:8500")
    text += fmt::format("    export CONCLAVE_HTTP_ADDR={}\n", shell_word(address));
  if (!config.dev) return text + "    conclave members\n    conclave doctor\n";
  return text +
         "    conclave services register -name web -port 8080\n"
         "    conclave services list\n"
         "    conclave lock -fair demo -- echo 'one at a time'\n";
}

}  // namespace

std::string greeting(const AgentConfig& config, const Identity& identity,
                     const std::vector<ListeningPlace>& places) {
  std::string text =
      fmt::format("\n==> Conclave {} is running: {} {} in datacenter {}\n", conclave_version,
                  config.server ? "server" : "agent", config.node_name, config.datacenter);
  text += "    " + web_interface_line(config, places) + "\n";
  for (const ListeningPlace& place : places)
    text += greeting_row(protocol_label(place), place.address);
  for (const std::string& host : config.dns_addresses) {
    if (!host.starts_with("unix://")) text += port_rows("DNS", {host}, config.ports.dns);
  }
  text += port_rows("gRPC", config.grpc_addresses, config.ports.grpc);
  text += port_rows("gRPC with TLS", config.grpc_tls_addresses, config.ports.grpc_tls);
  text += port_rows("Cluster", {identity.address}, config.ports.serf_lan);
  text += greeting_row("Data",
                       identity.data_dir + (config.data_dir.empty() ? " (removed on exit)" : ""));
  return text + commands_to_try(config, places) + "\n";
}

}  // namespace conclave::cli
