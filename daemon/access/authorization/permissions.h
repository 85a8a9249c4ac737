#pragma once

/// What the token of a requester grants him now. Reads and commits ask by themselves (read.h,
/// write.h); this is for what is neither.

#include <string_view>

#include "api/acl/rules.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "daemon/access/authorization/token_cache.h"
#include "daemon/access/context.h"
#include "daemon/access/requester.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

/// Requires: there is access control. Errors as in grants.h. `now` is Unix time.
Result<CachedGrant> grant_at(AccessContext& context, const Requester& requester, Nanos now);
Result<CachedGrant> grant_now(AccessContext& context, const Requester& requester);

/// ErrorCode::denied in Consul's words. Without access control everybody may do everything.
Result<void> check_permission(AccessContext& context, const Requester& requester,
                              api::Resource resource, api::Level level, std::string_view name = {});

/// The state past all rules, for what is looked up on the way and not shown to the requester, or
/// after he has been asked for his right to the whole.
ReadSnapshot whole_state(const AccessContext& context);

}  // namespace conclave::daemon
