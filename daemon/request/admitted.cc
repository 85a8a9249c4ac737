#include "daemon/request/admitted.h"

#include "api/query/options.h"

namespace conclave::daemon {

Result<void> route(const AccessContext& context, const Requester& requester) {
  if (requester.reads_mirror) return {};
  return api::check_datacenter(requester.datacenter, context.settings->datacenter);
}

api::Admitted admit(AccessContext& context, const Requester& requester,
                    const Operation& operation) {
  context.admission.note_request(context.loop.executor());
  const bool is_heartbeat = operation.urgency == api::Urgency::vital;
  api::Admitted admission =
      context.admission.admit({.urgency = operation.urgency,
                               .writes = operation.writes,
                               .is_always_audited = operation.writes && !is_heartbeat,
                               .event_type = operation.event_type,
                               .operation = operation.name,
                               .endpoint = operation.target,
                               .address = requester.address,
                               .token = requester.token,
                               .certificate = requester.certificate});
  if (admission.refusal) return admission;
  if (auto routed = route(context, requester); !routed) {
    admission.refusal = {.error = std::move(routed).error()};
  }
  return admission;
}

api::AuditResult audit_result_of(const Error* error) {
  if (error == nullptr) return {.status = "ok"};
  return {
      .status = "error", .is_denied = error->code == ErrorCode::denied, .message = error->message};
}

}  // namespace conclave::daemon
