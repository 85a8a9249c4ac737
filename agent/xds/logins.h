#pragma once

/// hashicorp.consul.acl.ACLService, with which consul-k8s exchanges a service account's token for
/// one of the cluster. Both calls become the HTTP requests of the same name.

#include "agent/xds/http_api.h"
#include "api/grpc/call.h"
#include "base/run/loop.h"

namespace conclave::xds {

// The call's request must have arrived.
Task<api::GrpcStatus> log_in(HttpApi* http, api::GrpcCall* call);
Task<api::GrpcStatus> log_out(HttpApi* http, api::GrpcCall* call);

}  // namespace conclave::xds
