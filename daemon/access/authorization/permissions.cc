#include "daemon/access/authorization/permissions.h"

#include <utility>

#include "api/audit/entry.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

namespace {

/// Who he is, for the audit log.
CachedGrant known(const Requester& requester, const CachedGrant& kept) {
  if (requester.audit != nullptr) requester.audit->accessor_id = kept.grant->accessor_id;
  return kept;
}

}  // namespace

ReadSnapshot whole_state(const AccessContext& context) {
  return Guard::open(context.reader).open();
}

Result<CachedGrant> grant_now(AccessContext& context, const Requester& requester) {
  return grant_at(context, requester, context.clock.wall_now());
}

Result<CachedGrant> grant_at(AccessContext& context, const Requester& requester, Nanos now) {
  const std::uint64_t changes = Guard::open(context.hub).acl_changes();
  if (const CachedGrant* kept = context.grants.find(requester.token, changes, now)) {
    return known(requester, *kept);
  }
  const ReadSnapshot snapshot = whole_state(context);
  CONCLAVE_TRY_ASSIGN(api::SharedGrant grant, grant_of(snapshot.rows(), requester.token,
                                                       context.settings->grant_settings(), now));
  return known(requester, context.grants.keep(requester.token,
                                              {.grant = std::move(grant),
                                               .acl_index = read_meta(snapshot.rows()).acl_index}));
}

Result<void> check_permission(AccessContext& context, const Requester& requester,
                              api::Resource resource, api::Level level, std::string_view name) {
  // Whoever has the right to all of something may do what no command shows.
  if (requester.audit != nullptr && level == api::Level::write && name.empty()) {
    requester.audit->is_decision = true;
  }
  if (!context.settings->acl.enabled) return {};
  CONCLAVE_TRY_ASSIGN(const CachedGrant kept, grant_now(context, requester));
  return kept.grant->check(resource, level, name);
}

}  // namespace conclave::daemon
