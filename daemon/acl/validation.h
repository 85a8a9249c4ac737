#pragma once

/// Checks and normalises the parts that tokens, roles and auth methods share.

#include <chrono>
#include <string_view>
#include <vector>

#include "api/model/acl.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

/// ErrorCode::failed in Consul's words, `doing: index error: UUID must be 36 characters`.
Result<void> check_acl_id(std::string_view doing, std::string_view id);
/// Letters, digits, '-' and '_', as Consul has it for names of policies, roles and auth methods.
bool is_acl_name(std::string_view name, std::size_t bytes_max);
/// The same in small letters, not beginning or ending with a mark: names of services and nodes in
/// identities.
bool is_identity_name(std::string_view name);

/// How long tokens that end may live. The upper limit only keeps times countable.
inline constexpr Nanos acl_ttl_min = std::chrono::minutes(1);
inline constexpr Nanos acl_ttl_max = std::chrono::hours(24 * 365 * 100);

/// Replaces names and ids of policies and roles by links that are there, each once.
Result<void> settle_policies(const ReadRows& rows, std::vector<api::AclLink>& links);
Result<void> settle_roles(const ReadRows& rows, std::vector<api::AclLink>& links);
/// Checks identities, sorts them and leaves each once. `holder`: "token" or "role".
Result<void> settle_identities(std::vector<api::AclServiceIdentity>& identities,
                               std::string_view holder, bool is_local);
Result<void> settle_identities(std::vector<api::AclNodeIdentity>& identities,
                               std::string_view holder);
/// Checks them and leaves each once.
Result<void> settle_templated_policies(std::vector<api::AclTemplatedPolicy>& policies);

}  // namespace conclave::daemon
