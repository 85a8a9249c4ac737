#pragma once

/// Validates, writes and deletes binding rules, which assign permissions to login tokens.

#include <string>

#include "api/model/acl.h"
#include "base/core/result.h"
#include "daemon/services/acl/acl_view.h"

namespace conclave::daemon {

inline constexpr std::string_view rule_lookup = "failed acl binding rule lookup";

/// An empty `id` creates a new rule.
Result<WriteAcl> put_rule(const AclView& view, api::AclBindingRule rule, const std::string& id);

Result<WriteAcl> remove_rule(const AclView& view, const std::string& id);

}  // namespace conclave::daemon
