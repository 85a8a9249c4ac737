#pragma once

/// Selects the proxy for a request, using the environment variables and rules of Go's HTTP client.

#include <optional>
#include <string>

#include "api/http/url.h"
#include "base/core/result.h"

namespace conclave::api {

struct ProxySettings {
  std::string http;   ///< The proxy for http URLs: `[http://][user:password@]host[:port]`.
  std::string https;  ///< The proxy for https URLs, in the same format.
  /// Comma-separated hosts that bypass the proxy: `*`, addresses, CIDR ranges, `example.com` (with
  /// its subdomains) or `.example.com` (subdomains only). Addresses and names may have a port.
  std::string except;
};

/// HTTP_PROXY, HTTPS_PROXY and NO_PROXY, or else the same names in lower case.
ProxySettings proxies_of_environment();

/// Returns the proxy for `target`; nullopt = connect directly (always for localhost and loopback).
Result<std::optional<Url>> proxy_for(const ProxySettings& settings, const Url& target);

}  // namespace conclave::api
