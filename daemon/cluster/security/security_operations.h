#pragma once

/// Operator requests that read or change cluster security: the interface between daemon/ports/http
/// and SecurityController. Callable from any loop; the work runs on the main thread. Leader only:
/// other servers return ErrorCode::no_leader. Error messages are written for the operator.

#include <string>

#include "api/model/security_report.h"
#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::daemon {

class SecurityOperations {
 public:
  virtual ~SecurityOperations() = default;
  virtual Task<Result<api::SecurityReport>> security_report() = 0;
  /// The cluster moves to another step only if every live node has completed the current one.
  virtual Task<Result<void>> change_security(api::SecurityChange request) = 0;
  virtual Task<Result<api::NewJoinToken>> create_join_token(api::JoinTokenRequest request) = 0;
  virtual Task<Result<void>> remove_join_token(std::string id) = 0;
};

}  // namespace conclave::daemon
