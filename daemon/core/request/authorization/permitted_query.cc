#include "daemon/core/request/authorization/permitted_query.h"

#include <algorithm>

#include "daemon/core/request/authorization/permissions.h"
#include "daemon/core/tables/meta.h"

namespace conclave::daemon {

Evaluation evaluate_permitted(const PermittedRows& rows, bool has_token,
                              FunctionRef<Evaluation(const PermittedRows&)> ask) {
  Evaluation found = ask(rows);
  if (!found.index_is_identity) found.index = std::max(found.index, rows.left_out_index());
  found.is_filtered = has_token && rows.left_out();
  return found;
}

TokenHolder::TokenHolder(AccessContext& context, const Requester& requester)
    : secret_(requester.token), settings_(context.settings), clock_(&context.clock) {
  if (auto cached = grant_now(context, requester)) cached_ = std::move(*cached);
}

Evaluation TokenHolder::evaluate(const ReadRows& rows,
                                 FunctionRef<Evaluation(const PermittedRows&)> ask) {
  const Nanos now = clock_->wall_now();
  const GrantSettings settings = settings_->grant_settings();
  const std::uint64_t acl_index = read_meta(rows).acl_index;
  bool permissions_changed = false;
  if (acl_index != cached_.acl_index || expires_at() <= now) {
    auto grant = grant_of(rows, secret_, settings, now);
    if (!grant.has_value()) return Evaluation::refused(std::move(grant).error());
    permissions_changed = !cached_.grant || (*grant)->permissions != cached_.grant->permissions;
    cached_ = {.grant = std::move(*grant), .acl_index = acl_index};
  }
  const PermittedRows permitted(rows, *cached_.grant, settings, now);
  Evaluation found = evaluate_permitted(permitted, !secret_.empty(), ask);
  found.permissions_changed = permissions_changed;
  return found;
}

}  // namespace conclave::daemon
