#pragma once

/// The gRPC port does all its work through this node's own HTTP API. So tokens, permissions, rate
/// limits, the audit log and an agent's failover are those of HTTP requests.

#include <string_view>

#include "api/http/message.h"
#include "api/http/server.h"
#include "api/model/grpc.h"

namespace conclave::xds {

/// It runs on the port's loop, and gives the default token to a request that has none.
using HttpApi = api::HttpServer::Handler;

/// Makes `request` one of the client that sent `call`, for rate limits and the audit log.
void attribute_to(api::Request& request, const api::Request& call);

/// The body of a response that is neither parked nor a stream.
std::string_view body_of(const api::Response& response);

/// Unlike api::reason_of(), this also reads the response of a query that an agent has shared.
Reason failure_reason(const api::Response& response);

/// The gRPC status for a response other than 200.
api::GrpcStatus status_of(const api::Response& response);

}  // namespace conclave::xds
