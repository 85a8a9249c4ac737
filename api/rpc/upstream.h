#pragma once

/// The port through which an agent asks a server. On an agent it is a connection; on a server,
/// which is always an agent too, a call within the process (cli/agent/process).

#include "api/http/message.h"
#include "base/run/loop.h"

namespace conclave::api {

class Upstream {
 public:
  virtual ~Upstream() = default;
  /// Any loop; resumes there. The response is never parked, and its body never a stream. Failures
  /// are responses too (500 `No known Consul servers`, ...).
  virtual Task<Response> call(Request request) = 0;
};

}  // namespace conclave::api
