#include "agent/checks/confined_probe.h"

#include <ifaddrs.h>

#include <algorithm>
#include <cstring>

#include "agent/checks/probes.h"
#include "api/http/probe_target.h"
#include "api/http/url.h"
#include "base/core/host_port.h"
#include "base/core/text.h"
#include "base/net/address.h"
#include "base/net/names.h"
#include "base/run/clock.h"

namespace conclave::agent {
namespace {

namespace ip = boost::asio::ip;

/// Also true if the interfaces cannot be listed.
bool is_of_this_host(const ip::address& address) {
  if (address.is_loopback() || address.is_unspecified() || address.is_multicast()) return true;
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return true;
  const std::string scoped = address.to_string();
  const std::string text = scoped.substr(0, scoped.find('%'));
  bool is_found = false;
  for (const ifaddrs* one = list; one != nullptr && !is_found; one = one->ifa_next) {
    const int family = one->ifa_addr == nullptr ? AF_UNSPEC : one->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    sockaddr_storage own{};
    std::memcpy(&own, one->ifa_addr,
                family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    is_found = address_text(own) == text;
  }
  ::freeifaddrs(list);
  return is_found;
}

Task<Addresses> addresses_of(Loop* loop, std::string host, Nanos deadline) {
  boost::system::error_code is_name;
  Addresses found{ip::make_address(host, is_name)};
  if (is_name && (host.empty() || is_misspelt_address(host))) co_return Addresses();
  if (is_name) found = (co_await look_up(*loop, host, deadline)).value_or(Addresses());
  for (ip::address& one : found) {
    if (one.is_v6() && one.to_v6().is_v4_mapped())
      one = ip::make_address_v4(ip::v4_mapped, one.to_v6());
  }
  co_return found;
}

/// The target still sees its name, in TLS and in the Host header.
api::CheckDefinition aimed_at(api::CheckDefinition check, const HostPort& target,
                              const ip::address& address) {
  if (address.to_string() == target.host) return check;
  const std::string endpoint = join_host_port(address.to_string(), target.port);
  if (check.tls_server_name.empty()) check.tls_server_name = target.host;
  for (std::string* text : {&check.tcp, &check.udp, &check.grpc, &check.h2ping}) {
    if (!text->empty()) text->replace(0, text->find('/'), endpoint);
  }
  if (const auto url = api::parse_url(check.http)) {
    const auto set_default = [&check](const std::string& name, const std::string& value) {
      const auto is_it = [&](const auto& one) { return equal_ignoring_case(one.first, name); };
      if (std::ranges::none_of(check.header, is_it)) check.header[name] = {value};
    };
    set_default("Host", url->authority);
    if (!url->user_info.empty())
      set_default("Authorization", "Basic " + encode_base64(url->user_info));
    check.http = url->scheme + "://" + endpoint + url->target;
  }
  return check;
}

}  // namespace

Task<CheckResult> probe_confined(Loop* loop, std::shared_ptr<const api::CheckDefinition> check,
                                 ProbeFactory make_probe) {
  CheckResult result = critical("not probed: " + std::string(api::confinement_reason));
  const std::optional<HostPort> target = api::probe_target(*check);
  const std::string instance = api::confined_address(*check).value_or("");
  if (!target || instance.empty()) co_return result;
  const Nanos deadline = system_clock().boot_now() + timeout_of(*check, network_timeout);
  const Addresses wanted = co_await addresses_of(loop, target->host, deadline);
  Addresses permitted = wanted;
  if (instance != target->host) permitted = co_await addresses_of(loop, instance, deadline);
  if (wanted.empty() || permitted.empty())
    co_return critical(
        "dial: lookup " + (wanted.empty() ? target->host : instance) + ": no such host", true);
  for (const ip::address& address : wanted) {
    if (std::ranges::count(permitted, address) == 0 || is_of_this_host(address)) continue;
    const Probe probe =
        make_probe(std::make_shared<api::CheckDefinition>(aimed_at(*check, *target, address)));
    result = co_await probe();
    if (result.status != CheckStatus::critical || system_clock().boot_now() >= deadline) break;
  }
  co_return result;
}

}  // namespace conclave::agent
