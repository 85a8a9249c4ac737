#pragma once

/// Built-in ACL objects: the management and read-only policies, the anonymous token, and the
/// synthetic policies of identities and templated policies. Their texts match Consul's, because
/// clients see them.

#include <string_view>

#include "api/model/acl.h"
#include "base/core/duration.h"

namespace conclave::api {

inline constexpr std::string_view read_only_policy_id = "00000000-0000-0000-0000-000000000002";

/// The policy that `cluster secure` gives the anonymous token, so that discovery needs no token.
inline constexpr std::string_view see_services = "see-services";
inline constexpr std::string_view see_services_rules =
    R"(node_prefix "" { policy = "read" } service_prefix "" { policy = "read" })";

AclPolicy management_policy();
AclPolicy read_only_policy();
/// The anonymous token, whose secret is anonymous_secret. `now` is Unix time.
AclToken anonymous_token(Nanos now);

/// Synthetic policies are never stored, so they have no indexes.
AclPolicy policy_of(const AclServiceIdentity& identity);
AclPolicy policy_of(const AclNodeIdentity& identity);
/// The returned policy has no rules if this version does not support the template.
AclPolicy policy_of(const AclTemplatedPolicy& policy);

/// Sets `hash` from the object's mutable fields.
void set_hash(AclToken& token);
void set_hash(AclPolicy& policy);
void set_hash(AclRole& role);

}  // namespace conclave::api
