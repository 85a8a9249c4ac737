#pragma once

/// Looks for the instances of a prepared query in other datacenters.

#include <string>

#include "api/model/prepared_query.h"
#include "daemon/ports/http/context.h"

namespace conclave::daemon {

/// Below it: the service. ?query is an api::ServiceQuery in JSON.
inline constexpr const char* remote_query_path = "/v1/internal/query/";

/// Whether there is anything to try.
bool has_failover(const api::ServiceQuery& query);

struct FailedOver {
  std::string datacenter;      ///< The one with the instances, else the last that was tried.
  std::string nodes = "[]";    ///< A list of api::ServiceEntry in JSON.
  std::uint64_t attempts = 0;  ///< 0 = none of the datacenters is known.
};

/// Tries the nearest datacenters, then those that the query names. Those that are down count as
/// tried, and their mirrors are used only if no other has an instance. `token`: the secret to ask
/// with.
Task<FailedOver> fail_over(ServerContext* context, const api::Request* client,
                           api::ServiceQuery query, std::string token);

}  // namespace conclave::daemon
