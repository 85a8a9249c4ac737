#include "api/rest/urgency.h"

#include <algorithm>
#include <span>
#include <string_view>

#include "api/model/agent_catalog.h"
#include "api/rest/origins.h"

namespace conclave::api {
namespace {

constexpr std::string_view vital_paths[] = {"/v1/session/renew/", "/v1/agent/",    "/v1/status/",
                                            "/v1/operator/",      "/v1/internal/", "/metrics"};

/// Endpoints whose responses grow with the size of the cluster.
constexpr std::string_view bulk_paths[] = {
    "/v1/catalog/nodes",    "/v1/catalog/services", "/v1/health/state/", "/v1/session/list",
    "/v1/coordinate/nodes", "/v1/snapshot",         "/v1/acl/tokens",    "/v1/internal/ui/nodes"};

bool is_among(std::string_view path, std::span<const std::string_view> prefixes) {
  return std::ranges::any_of(prefixes,
                             [&](std::string_view prefix) { return path.starts_with(prefix); });
}

/// True if shedding the request would lose a lock or a task, or leave a finished run unrecorded.
bool keeps_lease(const Request& request) {
  constexpr std::string_view with_leases[] = {"/v1/lock/", "/v1/queue/"};
  const std::string_view path = request.path;
  if (request.method != Method::put) return false;
  if (path.ends_with("/end"))
    return path.starts_with("/v1/once/") && request.has_parameter("fence");
  return path.ends_with("/renew") && is_among(path, with_leases) &&
         (request.has_parameter("fence") || request.has_parameter("task"));
}

}  // namespace

bool keeps_alive(const Request& request) {
  // An operator that has limited itself must be able to see that limit and to lift it.
  constexpr std::string_view paths[] = {"/v1/session/renew/", "/v1/status/",
                                        "/v1/operator/clients"};
  const bool is_of_agent =
      request.connection == nullptr && !request.header(agent_write_header).empty();
  return is_of_agent || is_among(request.path, paths) || keeps_lease(request);
}

Urgency urgency_of(const Request& request) {
  // A request without a client address comes from an agent, local or remote.
  if (request.client_address.empty()) return Urgency::vital;
  if (is_among(request.path, bulk_paths)) return Urgency::bulk;
  if (is_among(request.path, vital_paths) || keeps_lease(request)) return Urgency::vital;
  if (request.has_parameter("recurse") || request.has_parameter("keys")) return Urgency::bulk;
  return is_write(request.method) ? Urgency::write : Urgency::read;
}

}  // namespace conclave::api
