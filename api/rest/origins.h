#pragma once

/// Refusals before any handler runs: writes from addresses that are not allowed, and what a page of
/// another web site makes a browser send. Most agents have no access control, so without this any
/// page that a user opens could change the cluster.

#include <span>
#include <string>
#include <string_view>

#include "api/http/hosts.h"
#include "api/http/message.h"

namespace conclave::api {

/// True for a write that a browser sent for another site's page. The signs are `Sec-Fetch-Site:
/// cross-site`, or an Origin other than the requested host: from neighbours (`same-site`: other
/// ports and subdomains) and from browsers that do not send the first header. Programs send
/// neither. Browsers send neither with a GET to a plain-HTTP address, so GET must never change
/// anything. Behind a proxy the host differs, so over plain HTTP an Origin below `own_sites` is
/// ours.
bool is_cross_site_write(const Request& request, std::span<const std::string> own_sites = {});

/// True if a browser sends the request because an attacker's domain resolves to this agent (DNS
/// rebinding): the browser would then treat the attacker's page as ours, and let it read and write
/// everything. Addresses, names without a dot, names that cannot be registered (`localhost`,
/// `internal`, ...), `own_names` and their subdomains are ours. Programs may use any name: every
/// browser sends Accept-Language, and they do not. Sec-Fetch-Site, which no page can set, is sent
/// only with HTTPS and to this host itself, where rebinding is impossible.
bool is_rebound(const Request& request, std::span<const std::string> own_names);

/// Everything but GET, HEAD and OPTIONS.
bool is_write(Method method);

}  // namespace conclave::api
