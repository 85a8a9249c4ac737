#include "api/http/probe_target.h"

#include "api/http/url.h"

namespace conclave::api {

constexpr std::string_view confinement_prefix = "conclave-probes-only:";

std::optional<HostPort> probe_target(const CheckDefinition& check) {
  if (!check.http.empty()) {
    const auto url = parse_url(check.http);
    if (!url || url->scheme == "unix") return std::nullopt;
    return HostPort{url->host, url->port};
  }
  for (const std::string* text : {&check.tcp, &check.udp, &check.grpc, &check.h2ping}) {
    if (text->empty()) continue;
    return split_host_port(text == &check.grpc ? text->substr(0, text->find('/')) : *text);
  }
  return std::nullopt;
}

bool has_network_target(const CheckDefinition& check) {
  return !check.http.empty() || !check.tcp.empty() || !check.udp.empty() || !check.grpc.empty() ||
         !check.h2ping.empty();
}

std::string confinement_to(std::string_view address) {
  if (address.starts_with('[') && address.ends_with(']'))
    address = address.substr(1, address.size() - 2);
  return std::string(confinement_prefix).append(address);
}

std::optional<std::string> confined_address(const CheckDefinition& check) {
  if (!check.shell.starts_with(confinement_prefix)) return std::nullopt;
  return check.shell.substr(confinement_prefix.size());
}

}  // namespace conclave::api
