#pragma once

#include <memory>

#include "api/rest/router.h"
#include "api/rpc/lasting_calls.h"
#include "api/rpc/upstream.h"
#include "base/run/loop.h"

namespace conclave::daemon {

/// Answers requests of the server's own agent, and those that other nodes forward, within the
/// process: on a front's loop, but with a router of its own, because what is configured for clients
/// (blocked endpoints, indentation) does not apply to agents.
class InProcessUpstream final : public api::Upstream {
 public:
  InProcessUpstream(Loop& front, api::Router& router) : front_(front), router_(router) {}

  Task<api::Response> call(api::Request request) override;
  /// For callers that may give up, and that accept a stream as the body. Any loop.
  Task<api::Response> call_until(api::Request request, std::shared_ptr<api::CallEnd> end);

 private:
  struct Wait;
  /// On the front's loop. Waits for parked queries too.
  Task<api::Response> answer(api::Request request, std::shared_ptr<Wait> wait);

  Loop& front_;
  api::Router& router_;
};

}  // namespace conclave::daemon
