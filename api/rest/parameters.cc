#include "api/rest/parameters.h"

#include <algorithm>
#include <string_view>

#include "base/core/printable.h"
#include "base/core/similar.h"
#include "base/core/text.h"

namespace conclave::api {
namespace {

constexpr std::string_view own_routes[] = {"/v1/history/", "/v1/lock", "/v1/pick/", "/v1/queue",
                                           "/v1/stream"};

/// Of all routes; docs/openapi.json says which belong to which.
constexpr std::string_view known_parameters[] = {"access",
                                                 "acquire",
                                                 "add",
                                                 "address",
                                                 "after",
                                                 "all",
                                                 "at",
                                                 "attempts",
                                                 "authmethod",
                                                 "before",
                                                 "bound",
                                                 "by",
                                                 "cached",
                                                 "cas",
                                                 "connect",
                                                 "consistent",
                                                 "dc",
                                                 "dead",
                                                 "delay",
                                                 "enable",
                                                 "every",
                                                 "expanded",
                                                 "fence",
                                                 "filter",
                                                 "flags",
                                                 "format",
                                                 "from",
                                                 "global",
                                                 "hash",
                                                 "holders",
                                                 "id",
                                                 "index",
                                                 "instances",
                                                 "key",
                                                 "keys",
                                                 "leader",
                                                 "lease",
                                                 "limit",
                                                 "local-only",
                                                 "lock",
                                                 "logjson",
                                                 "loglevel",
                                                 "max_stale",
                                                 "name",
                                                 "near",
                                                 "node",
                                                 "node-meta",
                                                 "note",
                                                 "ns",
                                                 "old",
                                                 "on",
                                                 "once",
                                                 "order",
                                                 "owner",
                                                 "partition",
                                                 "passing",
                                                 "pause",
                                                 "peer",
                                                 "pem",
                                                 "plan",
                                                 "policy",
                                                 "prefix",
                                                 "pretty",
                                                 "prune",
                                                 "raw",
                                                 "reason",
                                                 "recurse",
                                                 "refill",
                                                 "relay-factor",
                                                 "release",
                                                 "replace-existing-checks",
                                                 "resource",
                                                 "role",
                                                 "seen",
                                                 "segment",
                                                 "separator",
                                                 "seperator",
                                                 "service",
                                                 "servicename",
                                                 "session",
                                                 "shared",
                                                 "snapshot",
                                                 "stale",
                                                 "state",
                                                 "tag",
                                                 "task",
                                                 "to",
                                                 "token",
                                                 "touch",
                                                 "ttl",
                                                 "untried",
                                                 "value",
                                                 "wait",
                                                 "wan",
                                                 "with",
                                                 "worker"};
static_assert(std::ranges::is_sorted(known_parameters));

bool is_unknown(const Request& request, const std::string& name) {
  const auto is_below = [&](std::string_view route) { return request.path.starts_with(route); };
  return std::ranges::any_of(own_routes, is_below) && !name.empty() &&
         !std::ranges::binary_search(known_parameters, std::string_view(name));
}

/// The client wants to hold a write back by it.
bool is_ignored_guard(const std::string& name) {
  const std::string lower = to_lower_ascii(name);
  if (lower == "lock" || lower == "fence") return lower != name;
  return lower == "dry-run" || lower == "dry_run" || lower == "dryrun";
}

/// The known parameter that `name` misses by one key, or "". Short names and those with another
/// first letter do not count: `ts` and `nonce` are how clients get past caches.
std::string_view nearly(const std::string& name) {
  const std::string lower = to_lower_ascii(name);
  for (const std::string_view known : known_parameters) {
    if (lower.size() < 3 || lower.size() > known.size() + 1 || lower[0] != known[0]) continue;
    if (edit_distance(lower, known) <= 1) return known;
  }
  return {};
}

}  // namespace

std::string parameter_refusal(const Request& request) {
  for (const QueryParameter& parameter : request.query) {
    if (request.method != Method::get && is_ignored_guard(parameter.name)) {
      return "?" + printable(parameter.name) +
             " would be ignored, so nothing was done: the guards are ?lock and ?fence, in lower "
             "case, and no write has a dry run";
    }
    if (!is_unknown(request, parameter.name)) continue;
    if (const std::string_view meant = nearly(parameter.name); !meant.empty()) {
      return "there is no ?" + printable(parameter.name) + " (did you mean ?" + std::string(meant) +
             "?)";
    }
  }
  return {};
}

std::string parameter_warning(const Request& request) {
  constexpr std::size_t shown_max = 64;
  for (const QueryParameter& parameter : request.query) {
    if (!is_unknown(request, parameter.name)) continue;
    return "?" + printable(parameter.name.substr(0, shown_max)) + " is unknown and was ignored";
  }
  return {};
}

}  // namespace conclave::api
