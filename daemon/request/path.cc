#include "daemon/request/path.h"

#include "api/model/acl.h"
#include "daemon/request/authorization/permissions.h"
#include "daemon/request/read.h"

namespace conclave::daemon {

std::string identify(AccessContext& context, const Requester& requester) {
  if (!requester.identity.empty() || !context.settings->acl.enabled) return requester.identity;
  const auto cached = grant_now(context, requester);
  return cached ? cached->grant->accessor_id : "";
}

api::Admitted admit(AccessContext& context, const Requester& requester, api::Call call) {
  context.admission.note_request(context.loop.executor());
  if (context.admission.admits_all()) return {};
  const std::string identity = identify(context, requester);
  // Clients without a token have nothing in common, so they share no allowance.
  const bool is_named = !identity.empty() && identity != api::anonymous_token_id;
  call.token = is_named ? identity : requester.token;
  call.address = requester.address;
  call.certificate = requester.certificate;
  api::Admitted admitted = context.admission.admit(call);
  if (api::AuditEntry* const entry = admitted.audit.entry()) entry->accessor_id = identity;
  return admitted;
}

Task<Result<void>> catch_up(AccessContext* context, const Requester* requester, Consistency mode) {
  CONCLAVE_CO_TRY(co_await await_barrier(context, requester, {.mode = mode}));
  const bool has_unknown_token = context->settings->acl.enabled && !requester->token.empty() &&
                                 !grant_now(*context, *requester);
  if (has_unknown_token && context->await_token_copy) co_await context->await_token_copy(requester);
  co_return Result<void>();
}

Task<Result<void>> authorize(AccessContext* context, const Requester* requester,
                             FunctionRef<Result<void>()> check) {
  if (check()) co_return Result<void>();
  CONCLAVE_CO_TRY(co_await catch_up(context, requester));
  Result<void> allowed = check();
  if (!allowed && requester->audit != nullptr) requester->audit->is_refused = true;
  co_return allowed;
}

Task<Result<void>> authorize_write(AccessContext* context, const Requester* requester,
                                   api::Resource resource, std::string name) {
  co_return co_await authorize(context, requester, [&] {
    return check_permission(*context, *requester, resource, api::Level::write, name);
  });
}

}  // namespace conclave::daemon
