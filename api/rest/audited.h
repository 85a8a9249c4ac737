#pragma once

/// Adapts HTTP requests and responses to admission control (api/admission/admission.h).

#include <string>

#include "api/admission/admission.h"
#include "api/http/message.h"
#include "base/run/loop.h"

namespace conclave::api {

/// The path, with secrets hidden.
std::string audited_path(std::string_view path);
/// Describes a request for admission. Every write is audited except heartbeats: renewals of
/// sessions, locks and tasks, and TTL checks. The result borrows from both arguments.
Call call_of(const Request& request, std::string_view endpoint);

Response refusal_response(const Rejection& refusal);
AuditResult audit_result_of(const Response& response);

/// Runs `work`, then completes the audit entry in `scope` with the response.
Task<Response> audited(AuditScope scope, Task<Response> work);

}  // namespace conclave::api
