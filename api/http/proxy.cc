#include "api/http/proxy.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "api/http/hosts.h"
#include "base/core/host_port.h"
#include "base/core/text.h"

namespace conclave::api {

namespace {

std::string proxy_variable(const std::string& name) {
  for (const std::string& spelling : {name, to_lower_ascii(name)}) {
    const char* value = std::getenv(spelling.c_str());
    if (value != nullptr && *value != '\0') return value;
  }
  return {};
}

/// Whether one entry of ProxySettings::except covers the host.
bool covers(std::string entry, const std::string& host, std::uint16_t port) {
  if (entry == "*") return true;
  if (const auto range = parse_address_range(entry)) return range->contains(host);
  if (const auto named = is_ip_address(entry) ? std::nullopt : split_host_port(entry)) {
    if (named->port != port) return false;
    entry = named->host;
  }
  if (is_ip_address(entry)) {
    return parse_address_range(entry + (entry.contains(':') ? "/128" : "/32"))->contains(host);
  }
  if (entry.starts_with("*.")) entry.erase(0, 1);
  if (is_ip_address(host)) return false;
  return entry.starts_with('.') ? host.ends_with(entry) : is_name_below(host, entry);
}

bool is_exempt(const ProxySettings& settings, const Url& target) {
  const std::string host = to_lower_ascii(target.host);
  if (host == "localhost") return true;
  const std::string all = "127.0.0.0/8,::1," + to_lower_ascii(settings.except);
  for (std::size_t begin = 0; begin < all.size();) {
    const std::size_t end = std::min(all.find(',', begin), all.size());
    const std::string_view entry = trim_spaces(std::string_view(all).substr(begin, end - begin));
    if (covers(std::string(entry), host, target.port)) return true;
    begin = end + 1;
  }
  return false;
}

}  // namespace

ProxySettings proxies_of_environment() {
  return {.http = proxy_variable("HTTP_PROXY"),
          .https = proxy_variable("HTTPS_PROXY"),
          .except = proxy_variable("NO_PROXY")};
}

Result<std::optional<Url>> proxy_for(const ProxySettings& settings, const Url& target) {
  const bool is_https = target.scheme == "https";
  const std::string& named = is_https ? settings.https : settings.http;
  if (named.empty() || target.scheme == "unix" || is_exempt(settings, target)) return std::nullopt;
  auto proxy = parse_url(named.contains("://") ? named : "http://" + named);
  if (proxy && proxy->scheme == "http") return std::move(*proxy);
  // The error omits the value, which may contain a password.
  return refuse(std::string(is_https ? "HTTPS_PROXY" : "HTTP_PROXY") +
                " must be http://host:port; other kinds of proxy are not supported");
}

}  // namespace conclave::api
