#pragma once

/// The leader's handlers for RPCs from other servers: forwarded commands and read-index requests.
/// Main thread.

#include <string>

#include "api/rpc/lasting_calls.h"
#include "daemon/core/replica/context.h"
#include "daemon/core/replica/leader_calls.h"
#include "daemon/core/replica/proposer.h"
#include "daemon/core/replica/read_gate.h"

namespace conclave::daemon {

class PeerCalls {
 public:
  PeerCalls(ReplicaContext& context, Proposer& proposer, ReadGate& reads)
      : context_(context), proposer_(proposer), reads_(reads) {}
  void connect(api::RpcHandlers& handlers);

 private:
  class Batch;

  Task<Result<std::string>> answer_propose(std::string body, bool with_reasons);
  void accept(ProposeCall call, Caller<ProposeAnswers> caller);
  Task<Result<std::string>> answer_read_index(std::string body);

  ReplicaContext& context_;
  Proposer& proposer_;
  ReadGate& reads_;
};

}  // namespace conclave::daemon
