#pragma once

/// The rules for writing and deleting policies and roles.

#include <string>

#include "api/model/acl.h"
#include "base/core/result.h"
#include "daemon/services/acl/acl_view.h"

namespace conclave::daemon {

/// An empty `id` creates a new object.
Result<WriteAcl> put_policy(const AclView& view, api::AclPolicy policy, const std::string& id);

Result<WriteAcl> put_role(const AclView& view, api::AclRole role, const std::string& id);

Result<WriteAcl> remove_policy(const AclView& view, const std::string& id);

Result<WriteAcl> remove_role(const AclView& view, const std::string& id);

}  // namespace conclave::daemon
