#include "cli/wrapper/wrapper_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <string_view>
#include <utility>

#include "agent/rules/address.h"
#include "agent/rules/validate.h"
#include "api/http/url.h"
#include "base/core/host_port.h"
#include "base/core/printable.h"
#include "base/core/text.h"

namespace conclave::cli {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t port_or_weight_max = 65535;
constexpr Nanos flag_duration_max = std::chrono::days(366);
/// Agents and servers raise a shorter DeregisterCriticalServiceAfter to this.
constexpr Nanos deregister_after_min = 1min;

constexpr std::pair<std::string_view, int> stop_signals[] = {
    {"TERM", SIGTERM}, {"INT", SIGINT},   {"QUIT", SIGQUIT},  {"HUP", SIGHUP},
    {"USR1", SIGUSR1}, {"USR2", SIGUSR2}, {"WINCH", SIGWINCH}};

std::unexpected<Error> bad_flag(std::string_view flag, std::string_view value,
                                std::string_view why) {
  return refuse(fmt::format("-{} {}: {}", flag, in_quotes(value), why));
}

/// IDs stand in paths and filter expressions, so they have no slashes or quotes.
bool fits_in_id(char c) {
  return is_letter(c) || is_digit(c) || std::string_view("-_.:@").contains(c);
}

std::optional<std::int64_t> number_from(std::int64_t least, std::string_view text) {
  const auto number = parse_i64(text);
  return number && *number >= least && *number <= port_or_weight_max ? number : std::nullopt;
}

bool is_host(std::string_view text) {
  if (agent::ip_family(text) != agent::IpFamily::none) return !agent::is_unspecified_address(text);
  const auto fits = [](char c) { return fits_in_id(c) && c != ':' && c != '@'; };
  return !text.empty() && std::ranges::all_of(text, fits) && !is_misspelt_address(text);
}

Result<Nanos> read_duration(const ParsedFlags& flags, std::string_view flag, Nanos otherwise,
                            Nanos least = {}) {
  const auto text = flags.value(flag);
  if (!text) return otherwise;
  const auto duration = parse_duration(*text);
  if (duration && *duration >= least && *duration <= flag_duration_max) return duration;
  return bad_flag(flag, *text,
                  fmt::format("expected a duration from {} to 366d, such as {}",
                              format_duration(least), format_duration(otherwise)));
}

const api::ServicePort* find_port(const api::ServiceDefinition& service, std::string_view name) {
  const auto at = std::ranges::find_if(service.ports, [&](const api::ServicePort& port) {
    return equal_ignoring_case(port.name, name);
  });
  return at == service.ports.end() ? nullptr : &*at;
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

Result<std::int64_t> read_weight(const ParsedFlags& flags, std::string_view flag,
                                 std::int64_t least) {
  const std::string text = flags.value(flag).value_or("1");
  if (const auto weight = number_from(least, text)) return *weight;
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
  CONCLAVE_TRY_ASSIGN(weights.passing, read_weight(flags, "weight", 1));
  CONCLAVE_TRY_ASSIGN(weights.warning, read_weight(flags, "warning-weight", 0));
  return service;
}

/// The HOST:PORT that is checked; "" if there is no port. An advertised address that this host
/// does not have, as behind NAT, may lead to another process.
Result<std::string> read_probe_address(const ParsedFlags& flags,
                                       const api::ServiceDefinition& service,
                                       const WrapperHost& host) {
  const std::string& own = host.has_address(service.address) ? service.address : host.loopback;
  const auto text = flags.value("check-address");
  if (!text) return service.port == 0 ? "" : join_host_port(own, service.port);
  if (const auto number = number_from(1, *text)) return join_host_port(own, *number);
  if (const auto* named = find_port(service, *text)) return join_host_port(own, named->port);
  const auto both = split_host_port(*text);
  if (both && both->port != 0 && is_host(both->host)) return *text;
  return bad_flag("check-address", *text, "expected PORT, HOST:PORT or the name of a -port");
}

Result<std::string> read_probe_url(const std::string& text, const std::string& address, bool tls) {
  const bool is_path = text.starts_with('/');
  if (is_path && address.empty()) return refuse("-check-http with a path needs -port");
  std::string url = is_path ? (tls ? "https://" : "http://") + address + text : text;
  const auto parsed = api::parse_url(url);
  if (parsed && parsed->scheme != "unix") return url;
  return bad_flag("check-http", text, "expected a path such as /health, or an http or https URL");
}

Result<api::CheckDefinition> read_probe(const ParsedFlags& flags,
                                        const api::ServiceDefinition& service,
                                        const WrapperHost& host) {
  api::CheckDefinition probe;
  CONCLAVE_TRY_ASSIGN(probe.interval, read_duration(flags, "check-interval", 2s, 100ms));
  CONCLAVE_TRY_ASSIGN(probe.timeout, read_duration(flags, "check-timeout", 5s, 1ms));
  CONCLAVE_TRY_ASSIGN(const std::string address, read_probe_address(flags, service, host));
  const auto http = flags.value("check-http");
  const bool grpc = flags.is_on("check-grpc");
  const bool tcp = flags.is_on("check-tcp");
  const bool tls = flags.is_on("check-tls");
  if (int{http.has_value()} + int{grpc} + int{tcp} > 1) {
    return refuse("Use only one of -check-http, -check-grpc and -check-tcp");
  }
  if ((grpc || tcp) && address.empty()) {
    return refuse(fmt::format("-check-{} needs -port", grpc ? "grpc" : "tcp"));
  }
  const auto grpc_service = flags.value("check-grpc-service");
  if (grpc_service && !grpc) return refuse("-check-grpc-service needs -check-grpc");
  if (http) {
    CONCLAVE_TRY_ASSIGN(probe.http, read_probe_url(*http, address, tls));
  } else if (grpc) {
    probe.grpc = grpc_service ? address + "/" + *grpc_service : address;
    probe.grpc_use_tls = tls;
  } else if (flags.value("check-tcp") != "false") {
    probe.tcp = address;
    probe.tcp_use_tls = tls;
  }
  return probe;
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
  return {
      {"service", false, "name of the service; required", "-service is required"},
      {"id", false, "ID of the instance [SERVICE-HOSTNAME-PORT]"},
      {"address", false, "address that clients connect to [this host's]"},
      {"port", false, "port of the process; or NAME=PORT, repeatable, with the default port first"},
      {"tag", false, "a tag; repeatable"},
      {"meta", false, "metadata as KEY=VALUE; repeatable"},
      {"zone", false, "zone of the instance [that of the agent]"},
      {"weight", false, "weight while the check passes [1]"},
      {"warning-weight", false, "weight while the check warns [1]"},
      {"check-http", false, "path or URL that must answer with 2xx; 429 is a warning"},
      {"check-grpc", true, "ask the process's gRPC health service"},
      {"check-grpc-service", false, "service name for -check-grpc [the whole server]"},
      {"check-tcp", true, "connect to the port; the default check, unless it is =false"},
      {"check-address", false, "where to check: PORT, HOST:PORT or a port's name [-port]"},
      {"check-tls", true, "check over TLS, without verifying the certificate"},
      {"check-interval", false, "time between checks [2s]"},
      {"check-timeout", false, "time after which a check fails [5s]"},
      {"ttl", false, "time without a heartbeat after which the instance is critical [15s]"},
      {"deregister-after", false, "time after which a critical instance is removed; 0: never [5m]"},
      {"catalog-timeout", false, "longest wait for the catalog to show the maintenance [10s]"},
      {"drain", false, "time for clients to move away, before the process is signalled [10s]"},
      {"stop-signal", false, "signal that stops the process [the one received, TERM or INT]"},
      {"grace", false, "time between the stop signal and SIGKILL [30s]"},
  };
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
  CONCLAVE_TRY_ASSIGN(options.probe, read_probe(flags, options.service, host));
  CONCLAVE_TRY_ASSIGN(options.ttl, read_duration(flags, "ttl", 15s, 1s));
  CONCLAVE_TRY_ASSIGN(options.deregister_after, read_duration(flags, "deregister-after", 5min));
  if (options.deregister_after > Nanos{} && options.deregister_after < deregister_after_min) {
    return bad_flag("deregister-after", flags.text("deregister-after"),
                    "expected at least 1m, or 0 for never");
  }
  CONCLAVE_TRY_ASSIGN(options.catalog_timeout, read_duration(flags, "catalog-timeout", 10s));
  CONCLAVE_TRY_ASSIGN(options.drain, read_duration(flags, "drain", 10s));
  CONCLAVE_TRY_ASSIGN(options.grace, read_duration(flags, "grace", 30s));
  CONCLAVE_TRY_ASSIGN(options.stop_signal, read_stop_signal(flags));
  return options;
}

}  // namespace conclave::cli
