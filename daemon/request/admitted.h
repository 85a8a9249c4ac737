#pragma once

/// Entry point for protocol handlers: admitted() applies overload shedding, rate limits, datacenter
/// routing and audit logging to a request. The HTTP router also runs on agents, so it uses
/// api::Admission and route() directly.

#include <string>
#include <type_traits>
#include <utility>

#include "api/admission/admission.h"
#include "base/core/result.h"
#include "daemon/request/context.h"
#include "daemon/request/requester.h"

namespace conclave::daemon {

/// Describes one request; filled in by the protocol handler. The strings are for the audit log.
struct Operation {
  api::Urgency urgency = api::Urgency::read;
  bool writes = false;
  std::string event_type;  ///< One value per protocol.
  std::string name;        ///< "Put"
  std::string target;      ///< A key or a path; never a secret.
};

/// Fails with Reason::no_such_datacenter unless this server serves the requester's datacenter.
Result<void> route(const AccessContext& context, const Requester& requester);

// The steps of admitted().
api::Admitted admit(AccessContext& context, const Requester& requester, const Operation& operation);
/// `error`: nullptr = success.
api::AuditResult audit_result_of(const Error* error);

/// Calls `work(const Requester*)`, which returns a Task<Result<T>>, unless the request is refused.
/// Completes only after the audit log entry has been written.
template <class Work>
std::invoke_result_t<Work&, const Requester*> admitted(AccessContext* context, Requester requester,
                                                       Operation operation, Work work) {
  using Answer = typename std::invoke_result_t<Work&, const Requester*>::value_type;
  const api::Admitted admission = admit(*context, requester, operation);
  requester.audit = admission.audit.entry();
  Answer answer = fail(ErrorCode::failed, {});
  if (admission.refusal) {
    answer = std::unexpected(admission.refusal->error);
  } else {
    answer = co_await work(&requester);
  }
  co_await admission.audit.finish(audit_result_of(answer ? nullptr : &answer.error()));
  co_return answer;
}

}  // namespace conclave::daemon
