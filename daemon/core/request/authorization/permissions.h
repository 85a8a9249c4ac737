#pragma once

/// Explicit permission checks for a requester's token. Reads and commits authorize themselves
/// (read.h, write.h); other operations use these functions.

#include <string_view>

#include "api/acl/rules.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "daemon/core/request/authorization/token_cache.h"
#include "daemon/core/request/context.h"
#include "daemon/core/request/requester.h"
#include "daemon/core/store/store.h"

namespace conclave::daemon {

/// Requires that ACLs are enabled. Fails like grant_of() in grants.h. `now` is Unix time.
Result<CachedGrant> grant_at(AccessContext& context, const Requester& requester, Nanos now);
Result<CachedGrant> grant_now(AccessContext& context, const Requester& requester);

/// Fails with ErrorCode::denied and Consul's message. Always succeeds if ACLs are disabled.
Result<void> check_permission(AccessContext& context, const Requester& requester,
                              api::Resource resource, api::Level level, std::string_view name = {});

/// Returns the state without ACL filtering. Only for internal lookups that the requester does not
/// see, or after checking the requester's permission on the whole result.
ReadSnapshot whole_state(const AccessContext& context);

}  // namespace conclave::daemon
