#pragma once

/// What operators ask about the security of the cluster and have done to it: the port between
/// daemon/http and SecurityController. Any loop may call and is resumed; the work is done on main.
/// All of it is the leader's: ErrorCode::no_leader elsewhere. Errors are written for the operator.

#include <string>

#include "api/model/security_report.h"
#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::daemon {

class SecurityOperations {
 public:
  virtual ~SecurityOperations() = default;
  virtual Task<Result<api::SecurityReport>> security_report() = 0;
  /// A step is taken if every living node has carried out the present one.
  virtual Task<Result<void>> change_security(api::SecurityChange wish) = 0;
  virtual Task<Result<api::NewJoinToken>> create_join_token(api::JoinTokenRequest wish) = 0;
  virtual Task<Result<void>> remove_join_token(std::string id) = 0;
};

}  // namespace conclave::daemon
