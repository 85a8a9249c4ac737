#include "cli/wrapper/wrapper_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <string_view>
#include <utility>

#include "agent/rules/validate.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "cli/commands/catalog/service_flags.h"

namespace conclave::cli {
namespace {

using namespace std::chrono_literals;
using namespace service_flags;

/// Docker kills a container 10 s after its stop signal. These two leave the process 3 s of that
/// time even if the cluster does not answer.
constexpr Nanos default_drain = 5s;
constexpr Nanos default_catalog_timeout = 2s;

constexpr std::pair<std::string_view, int> stop_signals[] = {
    {"TERM", SIGTERM}, {"INT", SIGINT},   {"QUIT", SIGQUIT},  {"HUP", SIGHUP},
    {"USR1", SIGUSR1}, {"USR2", SIGUSR2}, {"WINCH", SIGWINCH}};

/// IDs stand in paths and filter expressions, so they have no slashes or quotes.
bool fits_in_id(char c) {
  return is_letter(c) || is_digit(c) || std::string_view("-_.:@").contains(c);
}

Result<void> read_ports(const ParsedFlags& flags, api::ServiceDefinition& service) {
  const std::vector<std::string> given = flags.all("port");
  for (const std::string& text : given) {
    const std::size_t equals = text.find('=');
    const bool is_named = equals != std::string::npos;
    const auto number = number_from(1, is_named ? text.substr(equals + 1) : text);
    if (!number) return bad_flag("port", text, "expected a number from 1 to 65535, or NAME=NUMBER");
    const bool is_first = service.port == 0;
    if (is_first) service.port = *number;
    if (!is_named && given.size() == 1) break;
    if (!is_named) return bad_flag("port", text, "each of several ports needs a name: http=8080");
    const std::string name = text.substr(0, equals);
    if (!agent::is_dns_safe(name) || is_decimal(name)) {
      return bad_flag("port", text, "a name has letters, digits and hyphens, and is not a number");
    }
    if (find_port(service, name) != nullptr) return bad_flag("port", text, "the name is repeated");
    service.ports.push_back({.name = name, .port = *number, .is_default = is_first});
  }
  return {};
}

Result<void> read_meta(const ParsedFlags& flags, api::StringMap& meta) {
  for (const std::string& text : flags.all("meta")) {
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos) return bad_flag("meta", text, "expected KEY=VALUE");
    meta.insert_or_assign(text.substr(0, equals), text.substr(equals + 1));
  }
  const Result<void> valid = agent::validate_meta(meta, false);
  return valid ? valid : fail("-meta", valid.error());
}

Result<std::int64_t> read_number(const ParsedFlags& flags, std::string_view flag,
                                 std::int64_t least, const char* otherwise = "1") {
  const std::string text = flags.value(flag).value_or(otherwise);
  if (const auto number = number_from(least, text)) return *number;
  return bad_flag(flag, text, fmt::format("expected a number from {} to 65535", least));
}

std::string default_id(const api::ServiceDefinition& service, std::string_view host_name) {
  std::string id = fmt::format("{}-{}", service.name, host_name);
  if (!service.address.empty()) id += "-" + service.address;
  if (service.port != 0) id += fmt::format("-{}", service.port);
  std::ranges::replace_if(id, std::not_fn(fits_in_id), '_');
  return id;
}

Result<api::ServiceDefinition> read_instance(const ParsedFlags& flags, const WrapperHost& host) {
  api::ServiceDefinition service;
  service.name = flags.text("service");
  if (trim_spaces(service.name).empty() || service.name != printable(service.name)) {
    return bad_flag("service", service.name, "expected the name of a service");
  }
  service.address = flags.text("address");
  if (flags.value("address") && !is_host(service.address)) {
    return bad_flag("address", service.address,
                    "expected the IP address or host name that clients connect to, without a port");
  }
  CONCLAVE_TRY(read_ports(flags, service));
  service.id = flags.value("id").value_or(default_id(service, host.name));
  if (!std::ranges::all_of(service.id, fits_in_id) ||
      service.id.find_first_not_of('.') == std::string::npos) {
    return bad_flag("id", service.id, "expected letters, digits and the characters - _ . : @");
  }
  service.tags = flags.all("tag");
  CONCLAVE_TRY(read_meta(flags, service.meta));
  if (const std::string zone = flags.text("zone"); !zone.empty()) {
    service.locality = api::Locality{.zone = zone};
  }
  api::WeightsDefinition& weights = service.weights.emplace();
  CONCLAVE_TRY_ASSIGN(weights.passing, read_number(flags, "weight", 1));
  CONCLAVE_TRY_ASSIGN(weights.warning, read_number(flags, "warning-weight", 0));
  return service;
}

Result<std::optional<int>> read_stop_signal(const ParsedFlags& flags) {
  const auto text = flags.value("stop-signal");
  if (!text) return std::nullopt;
  for (const auto& [name, number] : stop_signals) {
    if (equal_ignoring_case(*text, name) || equal_ignoring_case(*text, fmt::format("SIG{}", name)))
      return number;
  }
  return bad_flag("stop-signal", *text, "expected TERM, INT, QUIT, HUP, USR1, USR2 or WINCH");
}

/// Flags end at the first other word, so a stray one before `--` would be run as the command.
Result<std::vector<std::string>> read_argv(const ParsedFlags& flags,
                                           const std::vector<std::string>& command_line) {
  const std::vector<std::string>& words = flags.positionals();
  if (words.empty()) return refuse("Missing COMMAND");
  const std::size_t before = command_line.size() - words.size();
  const std::string previous = before == 0 ? "" : command_line[before - 1];
  if (previous == "--") return words;
  if (previous.starts_with('-') && !previous.contains('=')) {
    return refuse(fmt::format("{} takes no value, but {} follows it. Put -- before the command.",
                              previous, in_quotes(words.front())));
  }
  if (std::ranges::count(words, "--") == 0) return words;
  return refuse(in_quotes(words.front()) + " stands before --, but is not a flag");
}

}  // namespace

std::vector<FlagSpec> wrapper_flags() {
  std::vector<FlagSpec> flags = with_probe_flags({
      {"service", false, "name of the service; required", "-service is required"},
      {"id", false, "ID of the instance [SERVICE-HOSTNAME-PORT]"},
      {"address", false, "address that clients connect to [this host's]"},
      {"port", false, "port of the process; or NAME=PORT, repeatable, with the default port first"},
      {"tag", false, "a tag; repeatable"},
      {"meta", false, "metadata as KEY=VALUE; repeatable"},
      {"zone", false, "zone of the instance [that of the agent]"},
      {"weight", false, "weight while the check passes [1]"},
      {"warning-weight", false, "weight while the check warns [1]"},
      {"ttl", false, "time without a heartbeat after which the instance is critical [15s]"},
      {"deregister-after", false,
       "time after which a critical instance is removed; 0: never [5m; 24h with panic mode]"},
      {"catalog-timeout", false,
       "longest wait for the maintenance to show [2s; 10s if -drain is given]"},
      {"drain", false,
       "time for clients to move away, before the process is signalled; clients that poll, as "
       "Traefik does by default, need longer [5s]"},
      {"stop-signal", false, "signal that stops the process [the one received, TERM or INT]"},
      {"grace", false, "time between the stop signal and SIGKILL [30s]"},
  });
  flags.push_back({"check-failures", false, "failed checks in a row that make it critical [3]"});
  flags.push_back(
      {"kill-mode", false,
       "group: signals reach the process's children too; mixed: only after it has ended [group]"});
  return flags;
}

Result<WrapperOptions> read_wrapper_options(const ParsedFlags& flags,
                                            const std::vector<std::string>& command_line,
                                            const WrapperHost& host) {
  if (flags.value("datacenter")) {
    return refuse("-datacenter cannot be used: an instance belongs to its agent's datacenter");
  }
  WrapperOptions options;
  CONCLAVE_TRY_ASSIGN(options.service, read_instance(flags, host));
  CONCLAVE_TRY_ASSIGN(options.argv, read_argv(flags, command_line));
  // An advertised address that this host does not have, as behind NAT, may lead to another process.
  const std::string& address = options.service.address;
  CONCLAVE_TRY_ASSIGN(
      options.probe,
      read_probe(flags, options.service, host.has_address(address) ? address : host.loopback));
  CONCLAVE_TRY_ASSIGN(options.probe.failures_before_critical,
                      read_number(flags, "check-failures", 1, "3"));
  CONCLAVE_TRY_ASSIGN(options.ttl, read_duration(flags, "ttl", 15s, 1s));
  CONCLAVE_TRY_ASSIGN(options.deregister_after, read_deregister_after(flags, options.service));
  CONCLAVE_TRY_ASSIGN(options.catalog_timeout,
                      read_duration(flags, "catalog-timeout",
                                    flags.value("drain") ? 10s : default_catalog_timeout));
  CONCLAVE_TRY_ASSIGN(options.drain, read_duration(flags, "drain", default_drain));
  CONCLAVE_TRY_ASSIGN(options.grace, read_duration(flags, "grace", 30s));
  CONCLAVE_TRY_ASSIGN(options.stop_signal, read_stop_signal(flags));
  const std::string mode = flags.value("kill-mode").value_or("group");
  if (mode != "group" && mode != "mixed")
    return bad_flag("kill-mode", mode, "expected group or mixed");
  options.spares_descendants = mode == "mixed";
  return options;
}

}  // namespace conclave::cli
