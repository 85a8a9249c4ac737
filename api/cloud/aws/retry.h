#pragma once

/// Repeats short calls to AWS's services, as the SDKs do. S3 has rules of its own.

#include "api/http/client.h"
#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::api::aws {

/// Sends the request up to four times, within 1.4 s of waiting, while the service throttles it or
/// reports a fault of its own. Returns the last response. A request without a response is not
/// repeated, since a host outside AWS has no metadata service to wait for. Runs on `loop`.
Task<Result<ClientResponse>> call_with_retries(Loop* loop, ClientRequest request);

}  // namespace conclave::api::aws
